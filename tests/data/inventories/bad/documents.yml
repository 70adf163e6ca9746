all:
---
all:
