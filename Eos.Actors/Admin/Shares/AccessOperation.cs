using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;
using Rights = Eos.Api.MountProtocol.Rights;

namespace Eos.Admin;

/// <summary>
/// The base of the commands that report who has access to an entry. For an administrator it looks at entries as root,
/// so every change must be made as <see cref="Requester"/>.
/// </summary>
internal abstract class AccessOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(Elevate(admin), facts)
{
    protected const string NotForOthers = "only its owner, its team and administrators can see who has access";

    /// <summary>The max number of holders that a note names.</summary>
    private const int MaxNamed = 20;

    protected VirtualIdentity Requester { get; } = admin.Who;

    protected static string Summarize(IEnumerable<AccessHolder> holders)
    {
        var names = holders.OrderBy(holder => holder.Kind).Select(holder => $"{holder}").Distinct().ToList();
        var rest = names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "";
        return string.Join(", ", names.Take(MaxNamed)) + rest;
    }

    /// <summary>Finds the entry that the first argument names.</summary>
    /// <param name="follow">Whether to follow a final symbolic link.</param>
    protected async Task<Result<AccessProbe>> FindProbeAsync(bool follow = true)
    {
        var (path, end) = await ParseAsync(Admin.Word(0));
        if (end is not null)
            return new(end);
        (var named, end) = await StatEntryAsync(path);
        var (found, isHardLink) = (named, named is FoundFile { Record.IsHardLink: true });
        if (isHardLink || (follow && named is FoundFile { Record.IsLink: true }))
            (found, end) = await StatEntryAsync(path, follow: true);
        if (end is not null)
            return new(end);

        var real = isHardLink ? named!.Path : found!.Path;
        var directories = new List<DirectoryRecord>();
        for (var depth = 0; depth < real.Names.Length; depth++)
        {
            (var above, end) = await GetCachedDirectoryAsync(real.Above(depth));
            if (end is not null)
                return new(end);
            directories.Add(above.Record);
        }

        if (found is FoundDirectory directory)
            directories.Add(directory.Record);
        return new AccessProbe(Admin, Facts, Context)
        {
            Real = real,
            Found = found!,
            Directories = directories,
        };
    }

    /// <summary>Checks whether the caller reaches the entry only through a share.</summary>
    protected bool IsRecipient(AccessProbe probe) =>
        new[] { probe.Directory, probe.Directories[^1] }.Any(one => Caller.ShareIn(one.Id) is { IsExclusive: true });

    /// <summary>Checks for an administrator, or a user who may share the entry.</summary>
    protected bool MaySeeHolders(AccessProbe probe) =>
        Who.IsRoot || (!IsRecipient(probe) && Decide(EntryAction.AddShare, probe.Found).IsAllowed);

    protected async Task<AccessHolders> FindHoldersAsync(AccessProbe probe)
    {
        var entries = new List<(Owner Owner, ImmutableSortedDictionary<string, string> Attributes)>();
        foreach (var directory in probe.Directories.Append(probe.Directory))
            entries.Add((directory.Owner, await EffectiveAsync(directory)));
        if (probe.File is { } file)
            entries.Add((file.Owner, file.Attributes));
        return new(probe, entries, [.. CurrentShares.Where(share => probe.PathOf(share) is not null)], Facts);
    }

    /// <summary>Returns those who have access to the entry, other than its owner.</summary>
    protected async Task<List<AccessHolder>> ListOthersAsync(AccessProbe probe)
    {
        var (holders, others) = (await FindHoldersAsync(probe), new List<AccessHolder>());
        await foreach (var holder in holders.ListAsync())
        {
            if (holder.Rights != default && holder.Reason != "owner")
                others.Add(holder);
        }

        return others;
    }

    /// <summary>Returns those of the shares that are on a directory or below it, and none for a file.</summary>
    protected async Task<List<Share>> FindWithinAsync(AccessProbe probe, IEnumerable<Share> shares)
    {
        if (probe.File is not null)
            return [];

        var (top, within) = (probe.Directory.Id, new List<Share>());
        foreach (var some in shares.Chunk(Facts.Settings.WalkWidth))
        {
            var isWithin = await Task.WhenAll(
                some.Select(share => Facts.ShareLocations.IsWithinAsync(Context, share.Entry, top, Facts.Now))
            );
            within.AddRange(some.Where((_, i) => isWithin[i]));
            Context.NoteProgress();
        }

        return within;
    }

    /// <summary>Formats rows. They never contain the code of a link.</summary>
    protected async Task<List<AdminRecord>> RecordsOfAsync(AccessProbe probe, IAsyncEnumerable<AccessHolder> holders)
    {
        var records = new List<AdminRecord>();
        await foreach (var holder in holders)
        {
            var share = holder.Share;
            var state = share is null ? new State("", null) : await FindStateAsync(share);
            var isUpload = share is { IsUpload: true } && state.Path is not null && share.Entry == EntryOf(probe.Found);
            records.Add(
                AdminRecord
                    .Empty.Add("kind", $"{holder.Kind}".ToLowerInvariant())
                    .Add("with", holder.Name)
                    .Add("access", isUpload ? "upload" : NameOf(holder.Rights))
                    .Add("reason", holder.Reason)
                    .Add("id", share?.Id ?? "")
                    .Add("path", share is null ? "" : $"{probe.PathOf(share)}")
                    .Add("owner", share is null ? "" : Admin.Users.User(share.Owner))
                    .Add("expires", (ulong)(share?.Expires ?? 0))
                    .Add("state", state.Name)
            );
        }

        return records;
    }

    private static string NameOf(Rights rights) =>
        rights switch
        {
            Rights.Read => "read",
            Rights.Write => "write-only",
            _ => rights == default ? "none" : "write",
        };

    private static AdminFacts Elevate(AdminFacts given)
    {
        var root = RecycleBin.Keeper with { Host = given.Who.Host };
        return given.Who.Caller.IsPrivileged ? given with { Who = root } : given;
    }
}
