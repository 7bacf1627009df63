using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Copies over a target, so that each of its files always has either its old or its new contents. Entries that the
/// source lacks are removed last. Links are copied as links.
/// </summary>
internal sealed class DavCopy(NamespaceCall call, bool isDeep)
{
    public List<(string Path, EosException Error)> Failures { get; } = [];

    /// <summary>Decides by its path whether a member is copied, or null to copy all.</summary>
    public Func<string, Entry, Task<bool>>? Includes { get; init; }

    public async Task RunAsync(string from, Entry source, string to, Entry? target)
    {
        source = await call.Client.StatForCopyAsync(from, source, call.Cancel);
        if (target is null || await CanOverwriteAsync(from, source, to, target))
        {
            await CopyAsync(from, source, to, exists: target is not null);
            return;
        }

        await DavTrees.RequireRemovableAsync(call, to, goes: true);
        var replaced = new ReplacedEntry(call.Client, to);
        var before = Failures.Count;
        await replaced.MakeRoomForAsync(() => CopyAsync(from, source, to, exists: false));
        if (Failures.Count == before)
            await replaced.RemoveAsync();
        else
            Failures.Add((to, replaced.Kept));
    }

    /// <summary>A copy writes neither through a hard link in a tree nor through a link to a directory.</summary>
    private async Task<bool> CanOverwriteAsync(string from, Entry source, string to, Entry target)
    {
        if (target.Kind != source.Kind)
            return false;
        if (from != call.Name)
            return target is not { Kind: EntryKind.File, OtherLinks: > 0 };
        return source.Kind != EntryKind.Directory
            || await call.Client.InfoAsync(to, call.Cancel) is DirectoryInformation;
    }

    private async Task CopyAsync(string from, Entry source, string to, bool exists)
    {
        if (source.Kind == EntryKind.Link)
        {
            await call.Client.LinkAsync(to, source.Target, exists, call.Cancel);
            return;
        }

        if (source.Kind == EntryKind.File)
            await CopyFileAsync(from, source, to);
        else if (!exists)
            await call.Client.CopyDirectoryAsync(
                to,
                source.HasPrivateAcl ? Modes.OwnerBits : source.Attributes.Mode,
                source.Attributes.Owner.Gid,
                source.IsModeInherited,
                call.Cancel
            );
        await DeadProperties.CopyAsync(call, from, to);
        if (source.Kind == EntryKind.Directory)
            await CopyMembersAsync(from, to, exists);
    }

    private async Task CopyFileAsync(string from, Entry source, string to) =>
        await BytePipe.StoreAsync(
            new(call.Client, to),
            new PutOptions(source.Size, DavHeaders.Overwrites(call.Request))
            {
                Query = ContentTypes.CopyToOptions(
                    QueryOf(from, source),
                    await call.Client.AttributesAsync(from, call.Cancel)
                ),
            },
            (bytes, cancel) =>
                call.Client.GetListedAsync(
                    from,
                    (source.Size, source.Checksum),
                    bytes.AsStream(leaveOpen: true),
                    null,
                    null,
                    cancel
                ),
            call.Cancel
        );

    private async Task CopyMembersAsync(string from, string to, bool exists)
    {
        var others = exists ? await ListAsync(to).ToDictionaryAsync(entry => entry.Name) : [];
        var before = Failures.Count;
        await foreach (var entry in isDeep ? ListAsync(from) : AsyncEnumerable.Empty<Entry>())
        {
            others.Remove(entry.Name, out var there);
            if (Includes is not null && !await Includes(NamespaceCall.Join(from, entry.Name), entry))
                continue;
            await TryAsync(NamespaceCall.Join(to, entry.Name), path =>
                RunAsync(NamespaceCall.Join(from, entry.Name), entry, path, there)
            );
        }

        foreach (var name in Failures.Count == before ? others.Keys.ToList() : [])
            await TryAsync(NamespaceCall.Join(to, name), path => DavTrees.RemoveAsync(call, path));
    }

    private async Task TryAsync(string path, Func<string, Task> change)
    {
        try
        {
            if (Failures.Count < DavTrees.MaxFailures)
                await change(path);
        }
        catch (EosException error)
        {
            Failures.Add((path, error));
        }
    }

    /// <summary>A file that is moved by copying keeps its modification time.</summary>
    private ImmutableSortedDictionary<string, string> QueryOf(string from, Entry source)
    {
        var query = NoOptions.Add(CopyOptions.Source, from);
        return call.Request.Method == "MOVE" ? query.Add(ModifiedOption, $"{source.Attributes.Times.Modified}") : query;
    }

    private IAsyncEnumerable<Entry> ListAsync(string path) =>
        call
            .Client.ListAsync(path, detailed: true, call.Cancel)
            .Where(entry => EntryRoles.OfName(entry.Name).IsListed());
}
