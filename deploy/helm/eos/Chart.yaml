apiVersion: v2
name: eos
description: Eos, a distributed file store, with three voters and optional disk-only pods
version: 0.3.0
