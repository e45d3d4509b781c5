# Three nodes that find each other by the name of their service. More: `docker compose up --scale hub=5`.
services:
  hub:
    image: processhub # from tools/packaging/Dockerfile; later your own, with your plugin
    user: ${OWNER:?set it to the owner of the keys, as in OWNER=$(id -u)}
    command: [hubd, --config, /etc/processhub/hub.ini]
    environment:
      PLUGIN: /usr/lib/processhub/libcounter.so
    volumes:
      - ./hub.ini:/etc/processhub/hub.ini:ro
      - ./keys:/keys:ro # by `hubctl keygen cluster --dir keys`
    deploy:
      replicas: 3
    healthcheck:
      test: [CMD, curl, -fs, http://127.0.0.1:9464/ready]
      interval: 5s
    stop_grace_period: 30s # longer than drain_timeout and shutdown_timeout together
    restart: unless-stopped
