apiVersion: v2
name: eos
description: Three nodes of Eos, a distributed file store
version: 0.2.0
