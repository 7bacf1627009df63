using Microsoft.CodeAnalysis;

namespace Eos.Generators;

/// <summary>Checks the field numbers of one record, and generates the methods that write and read it.</summary>
internal sealed record RecordCodec(INamedTypeSymbol Type, Compilation Compilation)
{
    /// <summary>A protobuf tag has 29 bits for the field number.</summary>
    private const int MaxNumber = (1 << 29) - 1;

    public string TypeName => Type.FullName();

    public string DeclareMethods()
    {
        var fields = Type.DataMembers().Where(IsEncoded).Select(FindField).ToList();
        CheckNumbers(fields);

        var codes = fields.ConvertAll(field => (Field: field, Code: new FieldEncoder(field).Encode()));
        var writes = InWriteOrder([.. codes.SelectMany(one => one.Code.Writes)], fields);
        var read =
            fields.Count == 0 && Type.MemberNames.Contains("Instance")
                ? "Instance"
                : Type.Construct(codes.Select(one => (one.Field.Member, one.Code.Read)));
        return $$"""
            private static void WriteFields({{TypeName}} v, FieldWriter w)
            {
                {{string.Join("\n    ", writes.Select(write => write.Statement))}}
            }
            private static {{TypeName}} ReadFields(FieldReader r) => {{read}};
            """;
    }

    /// <summary>A <c>[NotEncoded]</c> that names a codec refers to a hand-written one.</summary>
    private static bool IsEncoded(DataMember member) =>
        member.FindAttribute("NotEncoded") is not { } omitted || omitted.ConstructorArguments.Any(name => !name.IsNull);

    private Field FindField(DataMember member)
    {
        var inherited =
            from implemented in Type.AllInterfaces
            from property in implemented.GetMembers(member.Name)
            select property.FindAttribute("Field");
        var attribute = member.FindAttribute("Field") ?? inherited.FirstOrDefault(one => one is not null);
        return attribute is not null && new Field(member, attribute, Compilation) is { Numbers.Length: > 0 } field
            ? field
            : throw new InvalidFieldException(member.Property, "has no field number; add [Field(n)] or [NotEncoded]");
    }

    private static void CheckNumbers(List<Field> fields)
    {
        Dictionary<int, Field> used = [];
        foreach (var field in fields)
        foreach (var number in field.Numbers)
        {
            if (number is < 1 or > MaxNumber)
                throw field.Error($"has field number {number}, which is not between 1 and {MaxNumber}");
            if (used.TryGetValue(number, out var other))
                throw field.Error($"has field number {number}, which {other.Member.Name} already uses");
            used[number] = field;
        }
    }

    /// <summary>Sorts by number, and then moves each field that has <c>After</c> behind the one it names.</summary>
    private static List<FieldWrite> InWriteOrder(List<FieldWrite> writes, List<Field> fields)
    {
        var moved = fields.FindAll(field => field.After is not null);
        var ordered = writes
            .Where(write => !moved.Exists(field => field.Numbers.Contains(write.Number)))
            .OrderBy(write => write.Number)
            .ToList();
        for (var i = 0; i < ordered.Count; i++)
            if (moved.Find(field => field.After == ordered[i].Number) is { } next)
            {
                ordered.InsertRange(i + 1, writes.Where(write => next.Numbers.Contains(write.Number)));
                moved.Remove(next);
            }
        return moved.Count == 0 ? ordered : throw moved[0].Error($"cannot be written after field {moved[0].After}");
    }
}
