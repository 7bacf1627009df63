using System.Collections.Immutable;
using System.Text.Json;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>A position in a walk from the root, which needs no indexes and loads no directories.</summary>
/// <param name="Pending">The directories that are left, each with the name to continue after.</param>
internal sealed record TreeScan(ImmutableStack<NamespaceIndex.Spot> Pending)
{
    public static readonly TreeScan Start = new([new(DirectoryId.Root, "")]);

    public bool IsFinished => Pending.IsEmpty;

    public static TreeScan Parse(byte[] cursor) =>
        cursor.Length == 0
            ? Start
            : new(
                ImmutableStack.CreateRange(
                    from pair in JsonSerializer.Deserialize<KeyValuePair<ulong, string>[]>(cursor)!
                    select new NamespaceIndex.Spot(new(pair.Key), pair.Value)
                )
            );

    /// <summary>Returns null at the end of the walk.</summary>
    public byte[]? ToCursor() =>
        IsFinished
            ? null
            : JsonSerializer.SerializeToUtf8Bytes(
                Pending.Reverse().Select(at => KeyValuePair.Create(at.Directory.Value, at.Name))
            );

    /// <summary>Reads pages until a limit is reached. Skips directories that do not respond.</summary>
    public async Task<(List<SourceItem> Files, TreeScan Next)> ReadAsync(
        IOperationContext context,
        OperationFacts facts,
        int maxPages,
        int maxEntries
    )
    {
        var files = new List<SourceItem>();
        var pending = Pending;
        var entries = 0;
        for (var pages = 0; !pending.IsEmpty && pages < maxPages && entries < maxEntries; pages++)
        {
            pending = pending.Pop(out var at);
            var peek = new DirectoryProtocol.Peek(at.Directory, facts.NewOp(), at.Name, EntryPages.MaxEntries);
            if (await context.AskDirectoryAsync(peek) is not DirectoryProtocol.Page page)
                continue;

            entries += page.Entries.Length;
            if (page.NextCursor() is { } after)
                pending = pending.Push(at with { Name = after });
            foreach (var child in page.Entries.OfType<ChildEntry>())
                pending = pending.Push(new(child.Id, ""));
            foreach (var file in page.Entries.OfType<FileEntry>())
                files.Add(new(file.File.Id, at.Directory, file));
        }

        return (files, new(pending));
    }
}
