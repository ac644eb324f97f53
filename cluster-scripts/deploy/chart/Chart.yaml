apiVersion: v2
name: hexad
description: PostgreSQL, MariaDB or Redis on a volume that six nodes replicate across three zones
version: 0.4.0
kubeVersion: ">=1.31.0-0" # StatefulSet ordinals that start at 1
