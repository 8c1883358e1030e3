apiVersion: v2
name: starling
description: A leaderless, Dynamo-style key-value store
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.27.0-0"
