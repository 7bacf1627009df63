using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// The feeds of trees. They are written and read like an index, but their rows belong to no journal, and the store
/// numbers the changes of each tree without gaps.
/// <code>
///   key                   value
///   tree                  the number of its last change; a write to this key appends a change
///   tree, 1, number       a <see cref="FeedRow"/>
///   tree, 2, directory    the last place of a directory that has left
/// </code>
/// </summary>
internal sealed class Feeds(KeySpace rows)
{
    public const string Index = "feed";

    /// <summary>The values of <see cref="IndexOp.Number"/> for a change's author. 0 marks a follow-up.</summary>
    public const long ByUser = 1,
        ByMirror = 2;

    private const byte Tag = (byte)'f';

    private const int MaxRows = 1000,
        MaxBytes = 1 << 20;

    public static byte[] Key(DirectoryId tree) => Keys.Number(tree.Value);

    public static byte[] Changes(DirectoryId tree) => [.. Key(tree), 1];

    public static byte[] Change(DirectoryId tree, ulong number) => [.. Changes(tree), .. Keys.Number(number)];

    public static byte[] LastLocationKey(DirectoryId tree, DirectoryId directory) =>
        [.. Key(tree), 2, .. Keys.Number(directory.Value)];

    public static ulong NumberOf(KvRow change) => Keys.Number(change.Key.Span[^8..]);

    public static bool Allows(TreeState state, long author) =>
        author == 0 || state == (author == ByMirror ? TreeState.Following : TreeState.Writable);

    /// <summary>Rejects changes that a directory made before it saw its tree's demotion or promotion.</summary>
    public Refused? Validate(ImmutableArray<IndexOp> changes)
    {
        foreach (var change in changes)
        {
            if (change is not { Index: Index, Number: > 0 })
                continue;
            var key = $"instance/v/{TreeSettings.Section}:{Keys.Number(change.Key.Span)}";
            if (
                rows.Get(SystemKeys.Setting(SystemKeys.Bytes(key))) is { } row
                && TreeSettings.Parse(SystemKeys.Text(row.Span)).State is var state
                && !Allows(state, change.Number)
            )
                return TreeChangedErrors.NewState(state);
        }

        return null;
    }

    public void Apply(IndexOp change)
    {
        var key = RowOf(change.Key.Span);
        if (change.Change == IndexChange.Delete)
        {
            rows.Delete(key);
            return;
        }

        if (change.Key.Length > sizeof(ulong))
        {
            rows.Put(key, change.Value.Span);
            return;
        }

        var number = 1 + (rows.Get(key) is { } last ? Keys.Number(last.Span) : 0);
        rows.Put(key, Keys.Number(number));
        rows.Put(RowOf(Change(new(Keys.Number(change.Key.Span)), number)), change.Value.Span);
    }

    public IndexRows Scan(ScanIndex question) => Scan(rows, Tag, question);

    /// <summary>Reads one page of the rows whose stored keys start with a tag.</summary>
    public static IndexRows Scan(KeySpace rows, byte tag, ScanIndex question)
    {
        var prefix = question.Prefix.ToArray();
        var from =
            question.After.Length > 0 && question.After.Span.StartsWith(prefix)
                ? KeySpace.Successor(question.After[prefix.Length..])
                : [];
        var (found, room) = (ImmutableArray.CreateBuilder<KvRow>(), MaxBytes);
        foreach (var row in rows.Under([tag, .. prefix], from))
        {
            if (found.Count == Math.Clamp(question.MaxRows, 1, MaxRows) || room < 0)
                return new IndexRows(found.ToImmutable(), true);
            room -= row.Value.Length;
            found.Add(new KvRow((byte[])[.. prefix, .. row.Key.Span], row.Value));
        }

        return new IndexRows(found.ToImmutable(), false);
    }

    private static byte[] RowOf(ReadOnlySpan<byte> key) => [Tag, .. key];
}
