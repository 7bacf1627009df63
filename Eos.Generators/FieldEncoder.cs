using Microsoft.CodeAnalysis;

namespace Eos.Generators;

internal sealed record FieldWrite(int Number, string Statement);

/// <summary>The code that writes a member of <c>v</c> to <c>w</c>, and reads it from <c>r</c>.</summary>
internal sealed record FieldCode(IReadOnlyList<FieldWrite> Writes, string Read)
{
    public FieldCode(int number, string write, string read)
        : this([new FieldWrite(number, write + ";")], read) { }
}

/// <summary>Chooses how a member is encoded, from its type.</summary>
internal sealed class FieldEncoder(Field field)
{
    /// <summary>The types that <c>FieldWriter</c> and <c>FieldReader</c> handle with a method of one name.</summary>
    private static readonly Dictionary<string, string> Methods = new()
    {
        ["Boolean"] = "Flag",
        ["Double"] = "Real",
        ["String"] = "Text",
        ["Guid"] = "Id",
        ["TimeSpan"] = "Span",
        ["ImmutableArray<UInt64>"] = "UInts",
        ["ImmutableArray<FsId>"] = "Filesystems",
        ["ImmutableArray<FileId>"] = "Files",
        ["ImmutableArray<ReadOnlyMemory<Byte>>"] = "ByteStrings",
        ["ImmutableSortedDictionary<String, String>"] = "Map",
    };

    private static readonly SymbolDisplayFormat ShortName = new(
        genericsOptions: SymbolDisplayGenericsOptions.IncludeTypeParameters
    );

    private readonly ISymbol? _custom = field.FindCustomCodec();

    public FieldCode Encode()
    {
        var value = $"v.{field.Member.Name}";
        if (_custom is IMethodSymbol)
        {
            var numbers = string.Join(", ", field.Numbers);
            return new(
                field.Numbers[0],
                $"{NameOf(_custom)}(w, {numbers}, {value})",
                $"{NameOf(_custom)}(r, {numbers})"
            );
        }
        return field.Numbers.Length == 1
            ? Encode(field.Member.Type, field.Numbers[0], value)
            : Inline(field.Member.Type, field.Numbers, value);
    }

    private FieldCode Encode(ITypeSymbol type, int n, string value)
    {
        var name = type.ToDisplayString(ShortName);
        if (type.ArgumentOf("Nullable") is { } present)
            return EncodeNullable(present, n, value);
        if (Methods.TryGetValue(name, out var method))
            return EncodeSimple(type, method, n, value);
        if (name == "ReadOnlyMemory<Byte>")
            return new(n, $"w.Bytes({n}, {value}.Span)", $"r.Bytes({n})");
        if (IsInteger(type))
            return EncodeInteger(type, n, value);
        if ((type.ArgumentOf("ImmutableArray") ?? type.ArgumentOf("ImmutableSortedSet")) is { } element)
            return EncodeList(type, element, n, value);
        if (FindCodec(type) is not { } codec)
            return Inline(type, [n], value);

        var write = type.IsValueType ? "Value" : "Part";
        var read = type.NullableAnnotation == NullableAnnotation.Annotated ? "OptionalPart" : "Part";
        return new(n, $"w.{write}({n}, {codec}, {value})", $"r.{read}({n}, {codec})");
    }

    /// <summary>A nullable string or map is absent when it is null or empty, and is then read as null.</summary>
    private static FieldCode EncodeSimple(ITypeSymbol type, string method, int n, string value)
    {
        if (type.NullableAnnotation != NullableAnnotation.Annotated)
            return new(n, $"w.{method}({n}, {value})", $"r.{method}({n})");

        var size = type.SpecialType == SpecialType.System_String ? "Length" : "Count";
        return new(
            n,
            $"if ({value} is {{ }} x{n}) w.{method}({n}, x{n})",
            $"r.{method}({n}) is {{ {size}: > 0 }} x{n} ? x{n} : null"
        );
    }

    private FieldCode EncodeInteger(ITypeSymbol type, int n, string value)
    {
        var cast = $"({type.FullName()})";
        var unsigned = type.TypeKind == TypeKind.Enum ? "(ulong)" : "(uint)";
        if (field.Is32Bit || type.SpecialType == SpecialType.System_UInt32)
            return new(n, $"w.UInt({n}, {unsigned}{value})", $"{cast}r.UInt32({n})");
        if (!(field.Signed ?? type.SpecialType == SpecialType.System_Int64))
            return new(n, $"w.UInt({n}, (ulong){value})", $"{cast}r.UInt({n})");

        var read = $"{cast}r.Int({n})";
        return new(n, $"w.Int({n}, (long){value})", type.TypeKind == TypeKind.Enum ? read : $"checked({read})");
    }

    private FieldCode EncodeNullable(ITypeSymbol type, int n, string value)
    {
        if (IsInteger(type))
            return new(n, $"w.Optional({n}, (ulong?){value})", $"({type.FullName()}?)r.Optional({n})");

        var ifPresent = $"if ({value} is {{ }} x{n})";
        if (FindCodec(type) is { } codec)
            return new(n, $"{ifPresent} w.Value({n}, {codec}, x{n})", $"r.OptionalValue({n}, {codec})");

        var (to, from) = ConvertNumber(type, $"x{n}", $"x{n}");
        return new(n, $"{ifPresent} w.Optional({n}, {to})", $"r.Optional({n}) is {{ }} x{n} ? {from} : null");
    }

    private FieldCode EncodeList(ITypeSymbol list, ITypeSymbol element, int n, string value)
    {
        if (FindCodec(element) is { } codec)
        {
            var parts = $"r.Parts({n}, {codec})";
            return new(n, $"w.Parts({n}, {codec}, {value})", list.Name == "ImmutableArray" ? parts : $"[.. {parts}]");
        }

        var (to, from) = ConvertNumber(element, "x", "x");
        return new(
            n,
            $"if (!{value}.IsEmpty) w.UInts({n}, [.. {value}.Select(x => {to})])",
            $"r.UInts({n}) is {{ IsEmpty: false }} x{n} ? [.. x{n}.Select(x => {from})] : []"
        );
    }

    /// <summary>Encodes the members of a record as fields of the record that contains it.</summary>
    private FieldCode Inline(ITypeSymbol type, int[] numbers, string value)
    {
        var members = type.DataMembers();
        if (members.Count != numbers.Length || type.NullableAnnotation == NullableAnnotation.Annotated)
            throw Unsupported(type);

        var codes = members.Select((member, i) => Encode(member.Type, numbers[i], $"{value}.{member.Name}")).ToList();
        return new(
            [.. codes.SelectMany(code => code.Writes)],
            type.Construct(members.Zip(codes, (member, code) => (member, code.Read)))
        );
    }

    /// <summary>Returns the expressions that convert a value to a <c>ulong</c>, and a <c>ulong</c> back.</summary>
    private (string To, string From) ConvertNumber(ITypeSymbol type, string value, string number)
    {
        if (type.SpecialType == SpecialType.System_Boolean)
            return ($"{value} ? 1u : 0u", $"{number} != 0");
        if (type.SpecialType == SpecialType.System_UInt32)
            return ($"(ulong){value}", $"checked((uint){number})");
        if (IsInteger(type))
            return ($"(ulong){value}", $"({type.FullName()}){number}");
        if (type.DataMembers() is not { Count: 1 } members)
            throw Unsupported(type);

        var (to, from) = ConvertNumber(members[0].Type, $"{value}.{members[0].Name}", number);
        return (to, type.Construct([(members[0], from)]));
    }

    private string? FindCodec(ITypeSymbol type)
    {
        if (_custom is not null)
            return NameOf(_custom);
        var hasCodec = type.FindAttribute("Wire") is not null || !type.GetMembers("Codec").IsEmpty;
        return hasCodec ? $"{type.FullName()}.Codec" : null;
    }

    private InvalidFieldException Unsupported(ITypeSymbol type) =>
        field.Error(
            $"cannot encode {type.Name}; give that type [Wire], list a number for each of its members, or set As"
        );

    private static string NameOf(ISymbol member) => $"{member.ContainingType.FullName()}.{member.Name}";

    private static bool IsInteger(ITypeSymbol type) =>
        type.TypeKind == TypeKind.Enum
        || type.SpecialType is >= SpecialType.System_SByte and <= SpecialType.System_UInt64;
}
