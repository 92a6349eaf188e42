# Three web server pods that form a selkie cluster, each with an agent as a sidecar.
#
#     (set -C; selkie keygen >cluster.key) &&
#     kubectl create secret generic web-selkie --from-file=cluster.key &&
#     kubectl apply -f statefulset.yaml
#     kubectl exec web-0 -c selkie -- selkie members
#
# Replace `registry.example.com/selkie:latest` with your copy of the selkie image, and `web` with your application,
# also in the Secret's name and in --cluster: applications that share a key and a cluster name merge into one cluster.
# The volume of the key-value store needs a default StorageClass. The sidecar needs Kubernetes 1.29.
# See docs/kubernetes.md.
#
# With a credential instead of the key, the agents are a group, and are called web-0.web and so on:
#
#     (set -C; selkie credential new --group web --allow service:web,store-read >credential) &&
#     kubectl create secret generic web-selkie --from-file=credential
#
# Replace the flag --key with: --credential=/etc/selkie/credential --revocations-file=/var/lib/selkie-store/revocations
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  clusterIP: None # headless: the name `web` resolves to all pods
  publishNotReadyAddresses: true # a pod is ready only after joining, so it must be discoverable before then
  selector:
    app: web
  ports:
    - name: selkie
      port: 7946
      protocol: UDP
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: web
spec:
  serviceName: web
  replicas: 3
  podManagementPolicy: Parallel # after a restart of all pods, no agent has to start alone with an outdated store
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      terminationGracePeriodSeconds: 45 # a leader has 30 seconds to stop its work, and then 5 to leave
      securityContext: # with those of the containers, this meets the Pod Security level "restricted"
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
        fsGroup: 65532 # the group `selkie` of the image: it may read the key, and use the socket
        fsGroupChangePolicy: OnRootMismatch # otherwise each start lets that group read the file of the store
      containers:
        - name: web
          image: registry.example.com/web:latest
          securityContext:
            runAsUser: 1000 # or any other user that your application runs as, except root
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          ports:
            - containerPort: 8080
          volumeMounts:
            - name: socket # only needed if your application uses the agent's API
              mountPath: /run/selkie
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"] # keep serving while the agent leaves and traffic drains
      initContainers:
        - name: selkie
          restartPolicy: Always # a sidecar: the application starts when the startup probe has passed
          securityContext:
            runAsUser: 65532
            runAsGroup: 65532
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          image: registry.example.com/selkie:latest
          command:
            - selkie
            - agent
            - --key=/etc/selkie/cluster.key
            - --cluster=web
            - --join=web
            - --socket=/run/selkie/agent.sock
            - --kv-file=/var/lib/selkie-store/kv
            - --http=:9746
            - --service=web:8080 check=tcp
          env:
            - name: SELKIE_SOCKET # for `kubectl exec`
              value: /run/selkie/agent.sock
          ports:
            - name: selkie
              containerPort: 7946
              protocol: UDP
            - name: metrics
              containerPort: 9746
          startupProbe: # a rollout continues once the new agent has joined, or is the only one, and has the store
            exec:
              command: [selkie, wait, --joined, --synced, --timeout=4s]
            timeoutSeconds: 5
            periodSeconds: 10
            failureThreshold: 8640 # a day: a restart would only interrupt the catch-up of a large store
          lifecycle:
            preStop: # otherwise a sidecar stops after the application, which would get requests until then
              exec:
                command: [selkie, leave]
          livenessProbe:
            httpGet:
              path: /healthz
              port: metrics
          resources:
            requests:
              cpu: 10m
              memory: 16Mi
          volumeMounts:
            - name: key
              mountPath: /etc/selkie
              readOnly: true
            - name: socket
              mountPath: /run/selkie
            - name: state
              mountPath: /var/lib/selkie
            - name: store
              mountPath: /var/lib/selkie-store
      volumes:
        - name: key
          secret:
            secretName: web-selkie
            defaultMode: 0440
        - name: socket
          emptyDir: {}
        - name: state # the snapshot and registrations survive a container restart, and end with the pod's address
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: store # survives the replacement of all pods, or of the only one
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
