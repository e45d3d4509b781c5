"""Self-signed certificates for 127.0.0.1."""

import subprocess


def write_certificate(folder, days=90):
    """Writes certificate.pem and key.pem, and returns the options of a gateway that uses them."""
    folder.mkdir(exist_ok=True)
    key, certificate = folder / 'key.pem', folder / 'certificate.pem'
    subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256',
                    '-nodes', '-subj', '/CN=test', '-addext', 'subjectAltName=IP:127.0.0.1',
                    '-days', str(days), '-keyout', key, '-out', certificate], check=True, capture_output=True)
    return f'--gateway_key={key}', f'--gateway_certificate={certificate}'
