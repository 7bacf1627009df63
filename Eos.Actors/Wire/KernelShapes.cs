using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Wire;

/// <summary>Provides the codecs for the values that all modules use.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class KernelShapes
{
    public static readonly Shape<OpId> Op = OpId.Codec;

    public static readonly Shape<OpenId> Open = OpenId.Codec;

    public static readonly Shape<Checksum> Sum = Checksum.Codec;

    private static readonly Shape<KeyValuePair<string, string>> Pair = new(
        "pair",
        (v, w) =>
        {
            w.Text(1, v.Key);
            w.Text(2, v.Value);
        },
        r => KeyValuePair.Create(r.Text(1), r.SharedText(2))
    );

    private static readonly ImmutableSortedDictionary<string, string> NoPairs = ImmutableSortedDictionary<
        string,
        string
    >.Empty.WithComparers(StringComparer.Ordinal);

    public static void At(this FieldWriter w, int field, Instant value) => w.Int(field, value.Nanoseconds);

    public static Instant At(this FieldReader r, int field) => new(r.Int(field));

    public static void Span(this FieldWriter w, int field, TimeSpan value) => w.Int(field, value.Ticks);

    public static TimeSpan Span(this FieldReader r, int field) => new(r.Int(field));

    public static void Filesystems(this FieldWriter w, int field, ImmutableArray<FsId> values) =>
        w.UInts(field, [.. values.Select(v => (ulong)v.Value)]);

    public static ImmutableArray<FsId> Filesystems(this FieldReader r, int field) =>
        r.UInts(field) is { IsEmpty: false } ids ? [.. ids.Select(v => new FsId(checked((uint)v)))] : [];

    public static void Files(this FieldWriter w, int field, IEnumerable<FileId> values) =>
        w.UInts(field, [.. values.Select(v => v.Value)]);

    public static ImmutableArray<FileId> Files(this FieldReader r, int field) =>
        [.. r.UInts(field).Select(v => new FileId(v))];

    public static void Map(this FieldWriter w, int field, ImmutableSortedDictionary<string, string> values) =>
        w.Parts(field, Pair, values);

    public static ImmutableSortedDictionary<string, string> Map(this FieldReader r, int field) =>
        r.Parts(field, Pair) is { IsEmpty: false } pairs ? NoPairs.AddRange(pairs) : NoPairs;

    /// <summary>Writes names of directory entries as one string, separated by slashes.</summary>
    internal static void Names(FieldWriter w, int field, ImmutableArray<string> names) =>
        w.Text(field, string.Join('/', names));

    internal static ImmutableArray<string> Names(FieldReader r, int field) =>
        [.. r.Text(field).Split('/', StringSplitOptions.RemoveEmptyEntries)];

    /// <summary>Writes a string with a flag, so that an empty one differs from null.</summary>
    internal static void OptionalText(FieldWriter w, int flag, int field, string? value)
    {
        w.Flag(flag, value is not null);
        w.Text(field, value ?? "");
    }

    internal static string? OptionalText(FieldReader r, int flag, int field) =>
        (r.Flag(flag), r.Text(field)) is (true, var text) ? text : null;
}
