using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>A directory with all its entries, sorted by the names that they have in a backup.</summary>
internal sealed record BackupListing(BackupDirectory Directory, List<BackupItem> Items);

/// <summary>Sends the requests of backups and restores. All of them need root.</summary>
internal sealed class BackupReader(EosClient client)
{
    /// <summary>The directory in the instance's top that has its own state, such as the recycle bin.</summary>
    public const string Proc = "proc";

    public EosClient Client { get; } = client.WithoutWorkflows();

    public Task<BackupScope> ReadScopeAsync(CancellationToken cancel) => AskAsync<BackupScope>("scope", [], cancel);

    /// <param name="name">The name of the directory, which it does not know itself.</param>
    /// <param name="above">The access that the directories above it give.</param>
    public async Task<BackupListing> ListAsync(
        BackupQuery query,
        string name,
        BackupAncestry above,
        CancellationToken cancel
    )
    {
        var first = await ReadPageAsync(query, cancel);
        for (var page = first; page.Next is { } next; first.Items.AddRange(page.Items))
            page = await ReadPageAsync(next, cancel);

        var directory = first.Directory with { Self = first.Directory.Self with { Name = name }, Above = above };
        return new(directory, [.. first.Items.OrderBy(item => item.Entry.StoredName, StringComparer.Ordinal)]);
    }

    public Task<BackupPage> ReadPageAsync(BackupQuery query, CancellationToken cancel) =>
        AskAsync<BackupPage>("list", [BackupJson.Write(query)], cancel);

    /// <summary>Opens the contents that an item describes, or fails with ESTALE if the file has changed.</summary>
    public async Task<Stream> OpenAsync(BackupItem file, CancellationToken cancel)
    {
        var version = await OpenedVersion.OpenAsync(Client, file.Path!, cancel);
        var isSame =
            version.Opened.Size == file.Entry.Size
            && version.Opened.Entry?.Attributes.Times.Changed.Nanoseconds is var changed
            && (changed is null || changed == file.Changed);
        return isSame ? version.CreateStream() : throw new EosException(Errno.Stale, "has changed since it was listed");
    }

    public async Task<T> AskAsync<T>(string verb, string[] arguments, CancellationToken cancel)
        where T : class =>
        BackupJson.Read<T>((await Client.AdministerAsync("backup", verb, arguments, null, cancel)).Lines[0]);
}
