using System.Collections.Frozen;
using System.ComponentModel;
using Eos.Wire;

namespace Eos.Kv;

/// <summary>The exception thrown for data of an unknown kind, which a later release wrote.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UnknownKindException(string what, uint kind)
    : Exception(
        $"{what} of kind {kind} was written by a later release; this member must be upgraded before it can continue"
    )
{
    public uint Kind { get; } = kind;
}

/// <summary>Encodes and decodes the subtypes of <c>T</c>, each tagged with its kind number.</summary>
internal sealed class WireTypeTable<T>
    where T : class
{
    private readonly string _what;
    private readonly Manifest?[] _byNumber;
    private readonly FrozenDictionary<Type, (uint Number, Manifest Row)> _byType;

    public WireTypeTable(string what, IReadOnlyList<(uint Number, Manifest Row)> rows)
    {
        _what = what;
        _byNumber = new Manifest?[rows.Max(r => r.Number) + 1];
        foreach (var (number, row) in rows)
            _byNumber[number] = row;
        _byType = rows.ToFrozenDictionary(r => r.Row.Type);
    }

    public IEnumerable<Manifest> Manifests => _byNumber.OfType<Manifest>();

    public ReadOnlyMemory<byte> Encode(T value, int room)
    {
        var (number, row) = _byType[value.GetType()];
        var writer = new FieldWriter(room);
        writer.Kind(number);
        row.Write(value, writer);
        return writer.Written;
    }

    public T Decode(ReadOnlyMemory<byte> bytes)
    {
        var kind = FieldReader.Kind(bytes, out var fields);
        if (kind >= (uint)_byNumber.Length || _byNumber[kind] is not { } row)
            throw new UnknownKindException(_what, kind);
        return (T)row.Decode(fields);
    }
}
