"""The operations that the server has, for the programs of this suite."""

import expectations
from model import listed


def report(problems):
    """Fails with all problems, one a line."""
    if problems:
        raise AssertionError("\n".join(["", *sorted(problems)]))


def supported(world, service):
    """Returns the operations of a service that the server has."""
    model = world.clients[service].meta.service_model
    table = expectations.REFUSED_OPERATIONS[service]
    names = [name for name in model.operation_names if not listed(table, name) and name not in expectations.OLD_FORMS]
    return [model.operation_model(name) for name in names]


def given_for(world, service, operation):
    """Returns parameters with which an operation succeeds."""
    if service == "s3":
        return world.parameters(operation.name)
    return world.entities.parameters(service, operation.name, operation.input_shape)
