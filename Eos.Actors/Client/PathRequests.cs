using System.Runtime.CompilerServices;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Internal client methods for requests on paths.</summary>
internal static class PathRequests
{
    /// <summary>Creates a directory and its missing parents, all with this mode, or the parent's if null.</summary>
    public static Task MakeDirectoriesAsync(this EosClient client, string path, uint? mode, CancellationToken cancel) =>
        client.AskAsync<Done>(
            head => new MakeDirectory(head, path, Parents: true, mode) { IsModeForParents = true },
            cancel
        );

    /// <summary>Gets an entry with the size that readers get, without open writers' uncommitted data.</summary>
    public static async Task<Entry> StatStoredAsync(this EosClient client, string path, CancellationToken cancel) =>
        (await client.AskAsync<Status>(head => new Stat(head, path) { IsOfStored = true }, cancel)).Entry;

    /// <summary>Gets the entry of a file that will be copied, including writes that a mount has buffered.</summary>
    /// <param name="known">The entry from a listing, or null to look it up.</param>
    public static async Task<Entry> StatForCopyAsync(
        this EosClient client,
        string path,
        Entry? known,
        CancellationToken cancel
    )
    {
        var entry = known ?? await client.StatAsync(path, cancel);
        if (!entry.IsDelegated)
            return entry;

        await client.OpenReadAsync(path, [], cancel: cancel); // Opening the file recalls its delegation.
        return await client.StatAsync(path, cancel) with { Name = entry.Name };
    }

    /// <summary>Removes a file, or fails with ESTALE if it was replaced or updated since its entry was read.</summary>
    public static Task RemoveUnchangedAsync(this EosClient client, string path, Entry file, CancellationToken cancel) =>
        client.AskAsync<Done>(
            head => new RemoveFile(head, path) { Only = new FileId(file.Id), OnlyTag = Api.ContentTags.Of(file) },
            cancel
        );

    /// <summary>Renames like rename(2): a file replaces a file, and a directory an empty directory.</summary>
    public static Task RenameOverAsync(this EosClient client, string from, string to, CancellationToken cancel) =>
        client.AskAsync<Done>(head => new Rename(head, from, to, Overwrite: true) { IsExact = true }, cancel);

    public static async IAsyncEnumerable<Entry> ListPagesAsync(
        this EosClient client,
        string path,
        bool detailed,
        [EnumeratorCancellation] CancellationToken cancel,
        string startAfter = ""
    )
    {
        CallerContext.Leave();
        var pages = PageReader.ReadAsync(
            startAfter,
            after =>
                client.AskAsync<Listing>(
                    head => new List(head, path, after, detailed) { FlushesMounts = true },
                    cancel
                ),
            page => page is { More: true, Entries: [.., var last] } ? last.Name : null
        );
        await foreach (var page in pages)
        foreach (var entry in page.Entries)
        {
            yield return entry;
            CallerContext.Leave();
        }
    }
}
