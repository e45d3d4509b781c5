# Three nodes, restarted one by one when anything in here changes. The keys come first:
#   hubctl keygen cluster --dir keys && kubectl create secret generic hub-keys --from-file=keys
apiVersion: v1
kind: Service
metadata:
  name: hub
spec:
  clusterIP: None # one name for all nodes: their seed
  publishNotReadyAddresses: true # they have to find each other before any is ready
  selector: {app: hub}
  ports:
    - {name: hub, port: 7001}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hub
spec:
  serviceName: hub
  replicas: 3
  podManagementPolicy: Parallel # the first one is ready when it has met another
  selector:
    matchLabels: {app: hub}
  template:
    metadata:
      labels: {app: hub}
    spec:
      terminationGracePeriodSeconds: 30 # longer than drain_timeout and shutdown_timeout together
      securityContext: {runAsNonRoot: true, fsGroup: 2000} # the group may read the keys
      containers:
        - name: hub
          image: processhub # from tools/packaging/Dockerfile; later your own, with your plugin
          imagePullPolicy: IfNotPresent
          command: [hubd]
          env:
            - name: PROCESSHUB_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: PROCESSHUB_HUB_ID, value: shop}
            - {name: PROCESSHUB_LISTEN, value: "tcp://0.0.0.0:7001"}
            - {name: PROCESSHUB_PUB_LISTEN, value: "tcp://0.0.0.0:7002"}
            - {name: PROCESSHUB_ADVERTISE, value: "tcp://$(POD_IP):7001"}
            - {name: PROCESSHUB_SEED, value: "tcp://hub:7001"}
            - {name: PROCESSHUB_SECRET_KEY_FILE, value: /keys/cluster.key}
            - {name: PROCESSHUB_PLUGIN, value: /usr/lib/processhub/libcounter.so}
            - {name: PROCESSHUB_METRICS, value: "0.0.0.0:9464"}
            - {name: PROCESSHUB_HOST_MEMORY, value: 1GiB} # a leak ends one host process, not the container
            - {name: PROCESSHUB_LOG_JSON, value: "true"}
          ports:
            - {name: hub, containerPort: 7001}
            - {name: publish, containerPort: 7002}
            - {name: metrics, containerPort: 9464}
          livenessProbe:
            httpGet: {path: /live, port: metrics}
          readinessProbe:
            httpGet: {path: /ready, port: metrics}
            periodSeconds: 2
          volumeMounts:
            - {name: keys, mountPath: /keys, readOnly: true}
      volumes:
        - name: keys
          secret: {secretName: hub-keys, defaultMode: 0440}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hub
spec:
  maxUnavailable: 1 # machines are emptied one after the other
  selector:
    matchLabels: {app: hub}
