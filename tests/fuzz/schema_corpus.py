"""The seed inputs of schema.cc, for make_corpus.py."""
RECORD = """{"type":"record","name":"a.R","aliases":["Q"],"fields":[{"name":"n","type":["null","R"],"default":null},
{"name":"m","type":{"type":"map","values":"int"},"aliases":["k"]},{"name":"e","type":"E"}]}"""
VALUES = """{"type":"array","items":["int","string","double",{"type":"bytes","logicalType":"decimal","scale":2}]}"""
PROTO3 = """syntax="proto3";import "r";message M{map<int32,M> m=2;message I{}oneof o{E e=1;string s=3;}}"""
PROTO2 = """message M{repeated group G=1{optional int32 a=1[default=-1];}extensions 5 to 9;reserved 3;}
extend M{repeated float f=5[packed=true];}"""
OBJECT = """{"properties":{"a":{"$ref":"r#/x"},"b":{"$ref":"#"}},"patternProperties":{"^a":{"type":"integer"}},
"required":["a"],"additionalProperties":false}"""
CHOICE = """{"$id":"a/b","oneOf":[{"enum":[1,"a"]},{"items":[{"not":{"type":"integer"}}]}],"allOf":[{"minimum":1}]}"""
DESCRIPTOR = ("2240 0a014d 1211 0a016d 1801 2003 280b 3206 4d456e747279 1a28 0a064d456e747279"
              "120b 0a036b6579 1801 2001 2805 120d 0a0576616c7565 1802 2001 2809 3a023801")


def seeds():
    """The names and the bytes."""
    for name, choice, text, reference, data in (
            ("avro_record", 0, RECORD, '{"type":"enum","name":"E","symbols":["A"]}', "02 00 00 00 02026104 00 00"),
            ("avro_values", 0, VALUES, "", "3c" + "0002 020261 0604ff00" * 10 + "00"),
            ("proto3", 1, PROTO3, 'syntax="proto3";enum E{A=0;}', "00" + "1206080112020800 1a0161" * 6),
            ("proto2", 1, PROTO2, "", "00" + "0b08010c 2a040000803f" * 6),
            ("json_object", 2, OBJECT, '{"x":{"multipleOf":2}}', b'{"a": [1, "\\""]}'.hex()),
            ("json_choice", 2, CHOICE, "", "31")):
        other = text.replace("integer", "number").replace('"int"', '"long"').replace("int32", "sint64")
        yield name, bytes([choice]) + b"\xfe".join([*map(str.encode, (text, other, reference)), bytes.fromhex(data)])
    yield "descriptor", bytes.fromhex(f"03 {DESCRIPTOR} fefefe 00 0a050801120161")
