using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>share link</c>, which gives the HTTP endpoint the share of a <c>code</c>, with its token and password
/// hash. With the <c>name</c> of a new file, it instead returns the path, the token and the bytes left for an upload.
/// A <c>folder</c> goes below a directory that belongs to the link, so that a sender cannot reach or detect any other.
/// </summary>
internal sealed class ResolveLinkOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (ShareLinks.Verify(Admin.Option("code"), Facts) is not { } share)
            return Refuse(ShareLinks.Invalid);
        var state = await FindStateAsync(share);
        if (state.Path is not { } path)
            return Refuse(ShareLinks.Invalid);
        if (Admin.Has("name"))
            return await PlanUploadAsync(share, path, Admin.Option("name"));

        var record = RecordOf(share, state).Add("token", ShareLinks.TokenOf(share, Facts));
        return new Report(Op, [record.Add("hash", share.PasswordHash)], []);
    }

    private async Task<IFinal> PlanUploadAsync(Share share, EosPath directory, string name)
    {
        var (found, end) = await StatEntryAsync(directory);
        if (!share.IsUpload || found is not FoundDirectory { Counts: var counts })
            return end ?? Refuse(ShareLinks.Invalid);

        var folders = directory.Child($"folders-{share.Id}");
        (found, end) = await StatEntryAsync(folders);
        if (end is not (null or Refused { Why: Errno.NoEntry }))
            return end;
        var tree = (found as FoundDirectory)?.Tree ?? default;
        var newFolders = 0ul;
        if (Admin.Option("folder") is { Length: > 0 } folder)
            (directory, newFolders) = await PlaceFolderAsync(folders, folder);

        // Otherwise the link could refill all that was removed from the directory, on top of its limit.
        var usage = ShareLink.UsageOf(counts.Files + tree.Files + tree.Directories, counts.Bytes + tree.Bytes);
        if (usage < share.InitialUsage && await ChangeInstanceAsync(now => CountFrom(usage, share, now)) is { } failed)
            return failed;

        // An error for a name in use would tell the sender what the directory contains.
        if (name == folders.Name || (await StatEntryAsync(directory.Child(name))).End is null)
        {
            var extension = name.IndexOf('.', StringComparison.Ordinal);
            name = name.Insert(extension < 0 ? name.Length : extension, $"-{Passwords.DigestOf($"{Op}")[..8]}");
        }

        var path = $"{directory.Child(name)}";
        var record = AdminRecord
            .Empty.Add("path", path)
            .Add("token", ShareLinks.UploadTokenOf(share, path, Facts))
            .Add("left", share.BytesLeft(usage))
            .Add("folders", newFolders);
        return new Report(Op, [record], []);
    }

    /// <summary>Gives a suffix to each name that a file has. It is the same for all files of the folder.</summary>
    /// <returns>The folder's path, and the number of its directories that do not exist yet.</returns>
    private async Task<(EosPath Path, ulong Missing)> PlaceFolderAsync(EosPath path, string folder)
    {
        var missing = 0ul;
        foreach (var name in folder.Split('/'))
        {
            var (found, _) = await StatEntryAsync(path.Child(name));
            if (found is not FoundDirectory)
                missing++;
            path = path.Child(
                found is FoundFile { Record: var file } ? $"{name}-{Passwords.DigestOf($"{file.Id}")[..8]}" : name
            );
        }

        return (path, missing);
    }

    private Revision CountFrom(ulong usage, Share share, InstanceState instance)
    {
        if (ShareTable.Of(instance).Find(share.Id, Facts.Now) is not { } stored || stored.InitialUsage <= usage)
            return Revision.None;
        var changed = Revision.Set(ShareTable.Section, share.Id, (stored with { InitialUsage = usage }).Write());
        return changed with { Note = $"upload link {share.Id}: its directory has shrunk to {usage} bytes" };
    }
}
