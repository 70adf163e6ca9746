use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use super::order::order_services;
use crate::check::{Program, ServiceDefinition};
use crate::evaluate::{ExecutionTarget, Frame};
use crate::syntax::ServiceAction;
use crate::value::Value;

/// How long a service without `after start` or `after stop` may take to report its new state.
pub const STATUS_GRACE: Duration = Duration::from_secs(120);

/// How long a reboot waits for programs that block a shutdown, unless `--timeout` says.
pub const INHIBITOR_PATIENCE: Duration = Duration::from_secs(5 * 60);

/// A service that a statement names, and which of its instances.
#[derive(Debug, Clone)]
pub struct ServiceTarget {
    /// Which.
    pub service: Arc<ServiceDefinition>,
    /// Which instances; an empty list means all on the node.
    pub instances: Value,
}

impl Hash for ServiceTarget {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (&self.service.module, &self.service.name).hash(hasher);
        self.instances.fingerprint(hasher);
    }
}

/// `module.name` of a service.
pub fn service_key(service: &ServiceDefinition) -> String {
    service.qualified_name()
}

impl super::step::Plan {
    /// Whether a service is watched after its start. A simulated host has only what modules model.
    pub fn watches_for_crashes(&self, service: &ServiceDefinition) -> bool {
        !self.inventory.is_simulated
            && (self.declares_unit(service)
                || service.has_unit()
                || self.program.works_test(service).is_some())
    }

    /// Whether a module says that the service is a daemon. Any other unit may be a job.
    pub fn declares_unit(&self, service: &ServiceDefinition) -> bool {
        self.program
            .settings
            .unit(&service.module, &service.name)
            .is_some()
    }

    /// Whether only the service's status can show that a start has worked. On a simulated host it always has.
    pub fn confirms_start(&self, service: &ServiceDefinition) -> bool {
        !self.inventory.is_simulated && service.after_start.is_empty()
    }

    /// The same for a stop. The commands of the standard modules return only when the service has stopped.
    pub fn confirms_stop(&self, service: &ServiceDefinition) -> bool {
        !self.inventory.is_simulated
            && service.after_stop.is_empty()
            && !self.program.origin(service.span).is_standard()
    }

    /// Whether the inventory puts a service of a real node into a container.
    pub fn is_container(&self, service: &ServiceDefinition, node: &crate::inventory::NodeName) -> bool {
        let settings = &self.program.settings;
        let unit = settings.unit(&service.module, &service.name);
        let setting = unit.and_then(|unit| settings.own(&unit.module, &unit.setting("container")));
        let name = setting.and_then(|setting| setting.value(Some(node), &self.inventory));
        name.is_some_and(|name| *name != Value::text(""))
    }
}

impl ServiceTarget {
    /// The services that the values of a statement name, in their order, each with the instances behind them; none
    /// when a value is not known yet.
    pub fn read(
        program: &Program,
        module: &str,
        action: ServiceAction,
        values: Vec<Value>,
    ) -> Option<Vec<ServiceTarget>> {
        if values.iter().any(|value| matches!(value, Value::Unknown(_))) {
            return None;
        }
        let (services, instances) = ServiceTarget::split(program, module, values, false);
        let ordered = order_services(program, action, services).into_iter();
        Some(
            ordered
                .map(|service| ServiceTarget::of(service, &instances))
                .collect(),
        )
    }

    /// Separates the services at the start of a statement's values from the instances behind them. `has_more` means that
    /// further instances follow, which only a run will know.
    pub fn split(
        program: &Program,
        module: &str,
        values: Vec<Value>,
        has_more: bool,
    ) -> (Vec<Arc<ServiceDefinition>>, Vec<Value>) {
        let flatten = |value| match value {
            Value::List(items) => items.to_vec(),
            single => vec![single],
        };
        let mut values: Vec<Value> = values.into_iter().flat_map(flatten).collect();
        let mut services: Vec<_> = values
            .iter()
            .map_while(|value| program.service(module, &value.to_string()).cloned())
            .collect();
        // In `restart unit etcd`, the instance that `unit` needs has the name of another service.
        let needs_instance = |service: &Arc<ServiceDefinition>| {
            service
                .instance
                .as_ref()
                .is_some_and(|it| !it.is_rest && it.default.is_none())
        };
        if services.len() == values.len()
            && !has_more
            && let Some(at) = services.iter().position(needs_instance)
        {
            services.truncate(at + 1);
        }
        let instances = values.split_off(services.len());
        (services, instances)
    }

    /// A service with the instances that a statement names.
    pub fn of(service: Arc<ServiceDefinition>, instances: &[Value]) -> ServiceTarget {
        let own = match service.instance {
            Some(_) => instances.to_vec(),
            None => Vec::new(),
        };
        let instances = Value::list(own);
        ServiceTarget { service, instances }
    }

    /// A service with all its instances on a node.
    pub fn whole(service: Arc<ServiceDefinition>) -> ServiceTarget {
        ServiceTarget::of(service, &[])
    }

    /// Whether both name the same service, of whatever instances.
    pub fn is_same_service(&self, other: &ServiceTarget) -> bool {
        let (one, other) = (&self.service, &other.service);
        Arc::ptr_eq(one, other) || (&one.name, &one.module) == (&other.name, &other.module)
    }

    /// `module.name`.
    pub fn key(&self) -> String {
        service_key(&self.service)
    }

    /// The service, and which instances.
    pub fn name(&self) -> String {
        match self.names_all() {
            true => self.service.name.clone(),
            false => format!("{} {}", self.service.name, self.instances)
                .trim_end()
                .to_owned(),
        }
    }

    /// `module.name`, and which instances.
    pub fn full_key(&self) -> String {
        match self.names_all() {
            true => [&self.service.module, ".", &self.service.name, " "].concat(),
            false => format!("{} {}", self.key(), self.instances),
        }
    }

    /// Whether no instance was named: all on the node are meant.
    pub fn names_all(&self) -> bool {
        matches!(&self.instances, Value::List(values) if values.is_empty())
    }

    /// One use for each instance that was named: a service's command takes one at a time.
    pub fn one_by_one(&self) -> Vec<ServiceTarget> {
        match &self.instances {
            Value::List(values) if values.len() > 1 => values
                .iter()
                .map(|value| ServiceTarget {
                    service: self.service.clone(),
                    instances: Value::list(vec![value.clone()]),
                })
                .collect(),
            _ => vec![self.clone()],
        }
    }

    /// What names mean in its command and hooks: `$action`, the instance and `$node`.
    pub fn frame(&self, place: &ExecutionTarget, action: &str) -> Frame {
        let mut frame = Frame::fresh(&self.service.module, place.clone());
        frame = frame.with("action", Value::text(action));
        if let Some(instance) = &self.service.instance {
            let value = match &self.instances {
                Value::List(values) if !instance.is_rest && values.len() == 1 => values[0].clone(),
                other => other.clone(),
            };
            frame = frame.with(&instance.name, value);
        }
        frame
    }
}
