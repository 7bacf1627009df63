using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Operations;

/// <summary>A page of <see cref="UndoRows"/>, and the tree's epochs at the time that it was read.</summary>
internal sealed record UndoPage(UndoEpochs Epochs, ImmutableArray<KvRow> Rows, bool More)
{
    public const int MaxRows = 1000;

    public static async Task<UndoPage> ReadAsync(
        IOperationContext context,
        byte[] prefix,
        ReadOnlyMemory<byte> after = default,
        int limit = MaxRows
    ) =>
        await context.ReadRowsAsync(UndoRows.Index, prefix, after, limit) is { Rows: [var epochs, .. var rows] } page
            ? new(UndoEpochs.Parse(epochs.Value.Span), rows, page.More)
            : new(new(0, []), [], More: false);

    /// <summary>Reads the rows after a key, one page at a time. There is at least one page.</summary>
    public static IAsyncEnumerable<UndoPage> ReadAllAsync(
        IOperationContext context,
        byte[] prefix,
        ReadOnlyMemory<byte> after = default
    ) =>
        PageReader.ReadAsync(
            after.ToArray(),
            key => ReadAsync(context, prefix, key),
            page => page.More ? page.Rows[^1].Key.ToArray() : null
        );
}
