using Eos.Kernel;
using Eos.Namespace;
using static Eos.Kv.SystemProtocol;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>Reads whole directories and indexes. If a page cannot be read, the last element is null.</summary>
internal static class Listings
{
    /// <summary>Returns the name that the next page starts after, or null if this is the last page.</summary>
    public static string? NextCursor(this Page page) => page.More ? page.Entries[^1].Name : null;

    /// <summary>Returns the key that the next page starts after, or null if this is the last page.</summary>
    public static byte[]? NextCursor(this IndexRows page) => page.More ? page.Rows[^1].Key.ToArray() : null;

    /// <summary>Returns the page in a reply, or null if the directory was removed or has not begun.</summary>
    /// <exception cref="EosException">The directory cannot be read.</exception>
    public static Page? PageOf(IReply? reply) =>
        reply is DirectoryProtocol.Refused unread ? throw new EosException(Errno.TryAgain, unread.Text) : reply as Page;

    /// <param name="read">Requests the page after a name.</param>
    public static IAsyncEnumerable<Page?> ReadAsync(Func<string, Task<IReply?>> read, string after = "") =>
        PageReader.ReadAsync(after, async name => await read(name) as Page, page => page?.NextCursor());

    /// <summary>Reads a directory without activating it.</summary>
    public static IAsyncEnumerable<Page?> PeekPagesAsync(
        this IOperationContext context,
        OperationFacts facts,
        DirectoryId directory,
        string after = ""
    ) =>
        ReadAsync(
            name => context.AskDirectoryAsync(new Peek(directory, facts.NewOp(), name, EntryPages.MaxEntries)),
            after
        );

    /// <summary>Reads the index rows with a key prefix, starting after a key.</summary>
    public static IAsyncEnumerable<IndexRows?> ReadRowPagesAsync(
        this IOperationContext context,
        string index,
        byte[] prefix,
        int pageSize,
        ReadOnlyMemory<byte> after = default
    ) =>
        PageReader.ReadAsync(
            after.ToArray(),
            key => context.ReadRowsAsync(index, prefix, key, pageSize),
            page => page?.NextCursor()
        );
}
