"""AWS's models of its services, as botocore has them: operations, parameters, enums and fields of replies."""

import fnmatch


def listed(table, name):
    """Returns the entry of a table whose pattern matches the name."""
    return next((pattern for pattern in table if fnmatch.fnmatchcase(name, pattern)), None)


def members(operation, locations):
    """Returns the parameters of an operation that are sent in these places, by name: shape and name on the wire."""
    found = {}
    if operation.input_shape:
        for name, shape in operation.input_shape.members.items():
            if shape.serialization.get("location") in locations:
                found[name] = (shape, shape.serialization.get("name", name))
    return found


def leaves(shape, path="", above=()):
    """Returns the fields of a structure as paths to shapes. Elements of lists have the name of the list."""
    if shape is None or shape.name in above:
        return {}
    if shape.type_name == "list":
        return leaves(shape.member, path, above)
    if shape.type_name != "structure" or not shape.members:
        return {path: shape}
    found = {}
    for name, member in shape.members.items():
        found.update(leaves(member, f"{path}.{name}".lstrip("."), (*above, shape.name)))
    return found


def paths(value, path=""):
    """Returns the paths of all fields of a request or reply, with their values."""
    if isinstance(value, dict) and value:
        return [found for name, inner in value.items() for found in paths(inner, f"{path}.{name}".lstrip("."))]
    if isinstance(value, list):
        return [found for inner in value for found in paths(inner, path)]
    return [(path, value)]
