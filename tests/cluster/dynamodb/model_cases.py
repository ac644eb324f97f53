"""A case of api_test.py: compute/dynamodb/api/shapes.cc enforces the constraints of botocore's model.

A generated request is often invalid for other reasons too. So Hexad's message must name the member and the constraint.
"""
import re

import botocore.session

from notation import INVALID, MALFORMED

SUPPORTED_OPERATIONS = 40
MIN_PROBES = 1100  # the oldest model gives 1,104; fewer mean that Hexad began to ignore a member
COMPLAINT = "(is required|must be at (least|most)|must be one of|must match the pattern)"
# They have no shape, because any value that promises something is refused (settings_cases.py).
REFUSED_MEMBERS = {"GlobalTableSettingsReplicationMode", "GlobalTableSourceArn", "GlobalTableWitnessUpdates",
                   "ReplicaUpdates", "ResourcePolicy"}
# Deliberate differences: the end of a member's path, and the constraints that replace the model's.
EXCEPTIONS = {
    # Newer models allow 1 to 1,024 characters, for an ARN. A name still has 3 to 255.
    r"\.TableName|RequestItems\.key": {"min": 3, "max": 255, "pattern": True},
    # Older models have no multi-attribute keys, and newer ones have no maximum.
    r"(GlobalSecondaryIndex(es|Override)\.member|Create)\.KeySchema": {"max": 8},
    # Only older models require it.
    r"GlobalSecondaryIndexUpdates\.member\.Update": {"required": ["IndexName"]},
}


def constraints(shape, path):
    return shape.metadata | next((own for end, own in EXCEPTIONS.items() if re.search(f"({end})$", path)), {})


def example(shape, size=None):
    """A value within the constraints, apart from the given length or magnitude."""
    kind = shape.type_name
    if shape.name == "AttributeValue":
        return {"S": "a"}
    if kind == "structure":
        return {name: example(shape.members[name]) for name in shape.required_members}
    if size is None:
        size = max(shape.metadata.get("min", 0), 3 if kind == "string" else 1)
    if kind == "list":
        return [example(shape.member)] * size
    if kind == "map":
        return {f"key{number}": example(shape.value) for number in range(size)}
    if kind == "string":
        return shape.enum[0] if shape.enum else "x" * size
    return True if kind == "boolean" else size


def probes(shape, rules):
    """Yields values on both sides of each constraint, and whether they are allowed."""
    if "min" in rules:
        yield example(shape, rules["min"]), True
        if rules["min"] > 0 or shape.type_name in ("integer", "long"):
            yield example(shape, rules["min"] - 1), False
    if "max" in rules:
        yield example(shape, rules["max"]), True
        yield example(shape, rules["max"] + 1), False
    for choice in rules.get("enum", []):
        yield choice, True
    if "enum" in rules or "pattern" in rules:
        yield "no such!", False


class ModelCases:
    def check_model(self):
        self.probe_count = 0
        self.ignored_members = set()
        session = botocore.session.Session()
        supported = [model.operation_model(name)
                     for model in map(session.get_service_model, ("dynamodb", "dynamodbstreams"))
                     for name in model.operation_names if self.client.attempt(name)[0] != "UnknownOperationException"]
        for operation in supported:
            self.probe_parts(operation.input_shape, operation.name,
                             lambda request: self.client.attempt(operation.name, **request))
        self.assertEqual(self.ignored_members - REFUSED_MEMBERS, set())
        self.assertGreaterEqual(len(supported), SUPPORTED_OPERATIONS)
        self.assertGreaterEqual(self.probe_count, MIN_PROBES)

    def probe_member(self, shape, path, send, is_required=False):
        """send(value) sends a request that has the value at this path."""
        name = re.findall(r"[A-Z]\w+", path)[-1]
        for probe, is_allowed in [*probes(shape, constraints(shape, path)), *[(None, False)] * is_required]:
            error, response = send(probe)
            self.probe_count += 1
            is_refused = error == INVALID and re.search(rf"\b{name} {COMPLAINT}", response["message"])
            with self.subTest(f"{path} = {probe!r:.60}"):
                self.assertNotIn(error, (MALFORMED, "InternalServerError"), response)
                self.assertEqual(not is_refused, is_allowed, response)
        self.probe_parts(shape, path, send)

    def probe_parts(self, shape, path, send):
        if shape.type_name == "list":
            self.probe_member(shape.member, f"{path}.member", lambda part: send([part]))
        elif shape.type_name == "map":
            self.probe_member(shape.key, f"{path}.key", lambda part: send({part: example(shape.value)}))
            self.probe_member(shape.value, f"{path}.value", lambda part: send({"key": part}))
        elif shape.type_name == "structure" and shape.name != "AttributeValue":  # item_cases.py has the values
            for name, member in shape.members.items():
                def send_member(part):
                    return send({key: one for key, one in (example(shape) | {name: part}).items() if one is not None})

                is_required = name in constraints(shape, path).get("required", [])
                wrong_type = {} if member.type_name == "list" else []
                if is_required or send_member(wrong_type)[0] == MALFORMED:
                    self.probe_member(member, f"{path}.{name}", send_member, is_required)
                else:
                    self.ignored_members.add(name)
