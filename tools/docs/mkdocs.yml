# The manual as a site: tools/dev docs
site_name: ProcessHub for C++
docs_dir: ../../docs
site_dir: ../../build/site
strict: true
use_directory_urls: false
hooks: [site_hooks.py]
extra_css: [site.css]
theme:
  name: material
  font: false
  features: [navigation.tabs, navigation.sections, search.highlight]
markdown_extensions:
  - tables
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format }

nav:
  - Home: index.md
  - Tutorial:
      - tutorial/index.md
      - tutorial/1-worker.md
      - tutorial/2-cluster.md
      - tutorial/3-crash.md
      - tutorial/4-send.md
      - tutorial/5-test.md
      - tutorial/6-upgrade.md
      - tutorial/7-workflow.md
  - Concepts:
      - concepts/index.md
      - concepts/how-a-hub-works.md
      - concepts/which-do-i-use.md
      - concepts/life-cycle.md
      - concepts/messages.md
      - concepts/durability.md
      - concepts/handlers.md
      - concepts/moves.md
      - concepts/partitions.md
      - concepts/guarantees.md
      - concepts/coming-from.md
      - concepts/glossary.md
  - How-to guides:
      - Overview: guide/index.md
      - operations/install.md
      - For programmers:
          - guide/writing-a-worker.md
          - guide/pitfalls.md
          - guide/dependencies-and-io.md
          - guide/embedding.md
          - guide/entities.md
          - guide/durable-children.md
          - guide/sending.md
          - guide/idempotency-keys.md
          - guide/views.md
          - guide/workflows.md
          - guide/recipes.md
          - guide/changing-messages.md
          - guide/workers-that-run-others.md
          - guide/testing-your-workers.md
          - guide/clients.md
          - guide/python.md
          - guide/http.md
          - guide/topics.md
          - guide/durable-subscriptions.md
          - guide/hooks.md
          - guide/when-a-worker-crashes.md
          - guide/workers-in-processes.md
          - guide/python-workers.md
          - guide/writing-a-strategy.md
          - guide/examples.md
      - For operators:
          - operations/running-a-cluster.md
          - operations/production.md
          - operations/containers.md
          - operations/hardening.md
          - operations/security.md
          - operations/reverse-proxy.md
          - operations/monitoring.md
          - operations/troubleshooting.md
          - guide/looking-inside.md
          - operations/maintenance.md
          - operations/backup.md
          - operations/capacity.md
          - operations/upgrade.md
  - Reference:
      - Overview: reference/index.md
      - reference/cpp-api.md
      - reference/hub.md
      - reference/client.md
      - reference/caller.md
      - reference/context.md
      - reference/workers.md
      - reference/scheduling.md
      - reference/transactions.md
      - reference/failures.md
      - reference/entities.md
      - reference/sending.md
      - reference/views.md
      - reference/workflows.md
      - reference/compatibility.md
      - reference/crashes.md
      - reference/hosts.md
      - reference/python.md
      - reference/testing.md
      - reference/errors.md
      - reference/field-types.md
      - reference/python-types.md
      - reference/hooks.md
      - reference/options.md
      - reference/stores.md
      - reference/registry-file.md
      - reference/access.md
      - reference/limits.md
      - reference/building.md
      - reference/hubd.md
      - reference/hubctl.md
      - reference/zmq-monitor.md
      - reference/gateway.md
      - reference/doctor.md
      - reference/metrics.md
      - reference/logs.md
      - reference/tracing.md
      - reference/wire.md
      - reference/host-protocol.md
      - durable-format.md
      - reference/performance.md
      - reference/elixir.md
      - Strategies:
          - Overview: reference/strategies/index.md
          - rendezvous: reference/strategies/rendezvous.md
          - guided: reference/strategies/guided.md
          - load_balancer: reference/strategies/load_balancer.md
          - singularity: reference/strategies/singularity.md
          - replication: reference/strategies/replication.md
          - cold_swap: reference/strategies/cold_swap.md
          - hot_swap: reference/strategies/hot_swap.md
          - pubsub: reference/strategies/pubsub.md
          - gossip: reference/strategies/gossip.md
          - divergence: reference/strategies/divergence.md
          - majority_quorum: reference/strategies/majority_quorum.md
          - static_quorum: reference/strategies/static_quorum.md
          - dynamic_quorum: reference/strategies/dynamic_quorum.md
  - Internals:
      - internals/index.md
      - Links: internals/links.md
      - Membership: internals/membership.md
      - Quorum: internals/quorum.md
      - Registry: internals/registry.md
      - Placement: internals/placement.md
      - Children: internals/children.md
      - Messaging: internals/messaging.md
      - Durable children: internals/durable.md
      - Entities: internals/entities.md
      - Workflows: internals/workflows.md
      - The store's queue: internals/store-queue.md
      - PostgreSQL: internals/postgresql.md
      - Node driver: internals/node.md
      - Runtime: internals/runtime.md
      - Crashes: internals/crashes.md
      - Hosts: internals/hosts.md
      - Observation: internals/observation.md
      - Simulator: internals/simulator.md
      - Generated programs: internals/programs.md
      - Profiles: internals/profiles.md
      - Conventions: internals/conventions.md
      - Testing: internals/testing.md
      - Contributing: internals/contributing.md
