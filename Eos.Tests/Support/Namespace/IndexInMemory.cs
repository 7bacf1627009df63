using System.Collections.Immutable;
using Eos.Api;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Support;

/// <summary>The metadata store's real indexes in memory, with a record of the rows that each directory owns.</summary>
public sealed class IndexInMemory(InstanceInMemory instance)
{
    private readonly Indexes _indexes = new(instance.Rows, instance.Configuration);
    private readonly Dictionary<(string Index, string Key, DirectoryId Owner), string> _owned = [];
    private ulong _entry;

    public IndexInMemory()
        : this(new InstanceInMemory()) { }

    /// <summary>The rows that follow from the states of the directories alone, as text.</summary>
    public IEnumerable<string> All =>
        _owned
            .Select(row => $"{row.Key.Index} {row.Key.Key} of {row.Key.Owner}: {row.Value}")
            .Order(StringComparer.Ordinal);

    /// <summary>The number of undo rows, references and notes of all trees.</summary>
    public int UndoCount => instance.Rows.Under("h"u8.ToArray()).Count();

    /// <summary>The number of reads so far.</summary>
    public int Scans { get; private set; }

    /// <summary>The number of rows that these reads have returned.</summary>
    public long RowsRead { get; private set; }

    /// <summary>The changes that were appended to any feed.</summary>
    internal List<FeedRow> Feed { get; } = [];

    /// <summary>Stores the rows of one journal write, which must delete only rows that exist.</summary>
    public void Append(DirectoryId owner, IReadOnlyList<Indexed> events)
    {
        Assert.Null(Validate([.. events.SelectMany(e => e.Rows)]));
        foreach (var (e, rows) in events)
            Apply(owner, rows, mayBeMissing: e is DirectoryProtocol.GhostsDropped); // A job saw those rows earlier.
    }

    public Refused? Validate(params ImmutableArray<IndexOp> changes) => _indexes.Validate(changes);

    public void Apply(DirectoryId owner, ImmutableArray<IndexOp> changes, bool mayBeMissing = false)
    {
        _indexes.Apply(SystemKeys.Bytes(DirectorySharding.PersistenceIdOf(owner)), changes, new(++_entry));
        foreach (var op in changes)
        {
            if (op is { Index: Feeds.Index, Change: IndexChange.Set, Key.Length: sizeof(ulong) })
                Feed.Add(FeedRow.Codec.Decode(op.Value.ToArray()));
            if (op.Index is Feeds.Index or UndoRows.Index or Eos.Operations.TreeRows.Index or NamespaceIndex.Crowded)
                continue;

            var at = (op.Index, Convert.ToHexString(op.Key.Span), owner);
            if (op.Change == IndexChange.Delete)
                Assert.True(_owned.Remove(at) || mayBeMissing, $"{at} is deleted and was not there");
            else
                _owned[at] = Convert.ToHexString(op.Value.Span);
        }
    }

    public IndexRows Scan(string index, ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> after, int max)
    {
        Scans++;
        var page = (IndexRows)_indexes.Scan(new(index, prefix, after, max));
        RowsRead += page.Rows.Length;
        return page;
    }
}
