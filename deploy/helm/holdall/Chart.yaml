apiVersion: v2
name: holdall
description: S3-compatible object storage
type: application
# The chart and the server have the same version.
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.27.0-0"
