# Creates the pod network and the control plane's files, inside the test's namespaces. $1: the admin token.
ip link set lo up
ip link add name pods address 02:00:00:00:00:01 type bridge
ip addr add 10.77.0.1/16 dev pods
ip link set pods up

openssl req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.crt -subj /CN=api -addext subjectAltName=IP:10.77.0.1
openssl genrsa -out sa.key 2048
echo "$1,admin,admin,system:masters" > tokens.csv

cat > kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://10.77.0.1:6443", certificate-authority: api.crt}}]
users: [{name: admin, user: {token: "$1"}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
current-context: test
END
chmod 600 kubeconfig

cat > admission.yaml <<END
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: PodSecurity
    configuration:
      apiVersion: pod-security.admission.config.k8s.io/v1
      kind: PodSecurityConfiguration
      defaults: {enforce: restricted}
END

cat > objects.yaml <<END
apiVersion: v1
kind: Node
metadata: {name: node}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: standard
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: example.com/directory
allowVolumeExpansion: true
END
