using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Removes excess versions, and the version directory if none are to be kept. Other operations use it too.
/// </summary>
/// <param name="versions">The version directory, which need not exist.</param>
/// <param name="keep">The number to keep, or null for the parent directory's setting.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PurgeVersionsOperation(
    Head head,
    EosPath versions,
    int? keep,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(head, who.WithoutPathLimits(), facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (home, missing) = await GetCachedDirectoryAsync(versions.Parent);
        if (missing is not null)
            return missing;
        var wanted = keep
            ?? (VersionRules.Wanted(home.Record.Attributes) is var said and > 0 ? said : VersionRules.All);
        var all = new List<FileEntry>();
        var (directory, end) = await ReadAsync(all);
        if (directory is not { } at)
            return end ?? new Done(Op);

        var names = VersionRules.Superfluous(all, wanted, Facts.Now);
        var replies = await ChangeEachAsync(names, (name, call) => new DirectoryProtocol.RemoveFile(at, call, name));
        var left = names
            .Zip(replies, (name, reply) => FailureOf(reply, versions.Child(name).ToString()))
            .FirstOrDefault(refusal => refusal is not null);
        if ((end ?? (left is null ? null : Refuse(left))) is { } refused)
            return refused;
        return wanted > 0 ? new Done(Op) : await RemoveFolderAsync();
    }

    private async Task<IFinal> RemoveFolderAsync()
    {
        var removed = await WithOwnIdAsync(call =>
            new RemoveDirectoryOperation(new RemoveDirectory(HeadOf(call), versions.ToString()), Who, Facts)
            {
                IsStep = true,
            }.RunAsync(Context)
        );
        return removed is Refused { Why: not Errno.NoEntry } refused ? refused with { Op = Op } : new Done(Op);
    }

    /// <summary>Reads all versions. Returns their directory, or null if it does not exist.</summary>
    private async Task<Result<DirectoryId?>> ReadAsync(List<FileEntry> all)
    {
        var directory = default(DirectoryId?);
        var replies = PageReader.ReadAsync(
            "",
            after =>
                AskAtAsync(versions, at => new DirectoryProtocol.ReadPage(
                    at,
                    Facts.NewOp(),
                    after,
                    EntryPages.MaxEntries
                )),
            read => (read.Value.Reply as DirectoryProtocol.Page)?.NextCursor()
        );
        await foreach (var ((_, reply), end) in replies)
        {
            if (end is Refused { Why: not Errno.NoEntry })
                return new(directory, end);
            if (end is not null || reply is not DirectoryProtocol.Page page)
                break;
            directory = page.Directory;
            all.AddRange(page.Entries.OfType<FileEntry>());
        }
        return directory;
    }
}

/// <summary>Runs <c>file purge</c>, which removes versions of one file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PurgeFileOperation(
    Administer request,
    string text,
    int? keep,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(text);
        if (refused is not null)
            return refused;
        var ((real, found), end) = await LookUpInParentAsync(path);
        if (end is not null)
            return end;
        var versions =
            path.Role == EntryRole.VersionDirectory ? path : path.Parent.Child(HiddenNames.VersionsOf(path.Name));
        if (found.Entry is null)
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");
        if (found.Entry is ChildEntry && versions != path)
            return Refuse(Errno.IsADirectory, $"{path}: is a directory");
        if (Authorize(EntryAction.Touch, real, found.Self, found.Entry) is { } denied)
            return Refuse(denied, path);
        var purged = await new PurgeVersionsOperation(request.Head, versions, keep, Who, Facts).RunAsync(Context);
        return purged is Done ? new Report(Op, [], []) : purged;
    }
}

/// <summary>Runs <c>file versions PATH VERSION</c>, which swaps a file with one of its versions.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GrabVersionOperation(
    Administer request,
    string text,
    string version,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(text);
        if (refused is not null)
            return refused;
        var ((real, there), missing) = await LookUpInParentAsync(path);
        if (missing is not null)
            return missing;
        if (Authorize(EntryAction.Write, real, there.Self, there.Entry) is { } denied)
            return Refuse(denied, path);

        var versions = path.Parent.Child(HiddenNames.VersionsOf(path.Name));
        if (Who.Caller.Token?.Paths is not (null or ["/"]))
            return await new GrabVersionOperation(request, $"{real}", version, Who.WithoutPathLimits(), Facts).RunAsync(
                Context
            );

        if (EosPath.CheckName(version) is { } bad)
            return Refuse(bad);

        var ((_, kept), end) = await LookUpInParentAsync(versions.Child(version), Op);
        if (end is not null)
            return end;
        var report = new Report(Op, [], [$"success: restored version {version} as {path}"]);
        if (kept.Earlier is DirectoryProtocol.Done)
            return report;
        if (kept.Entry is not FileEntry file)
            return Refuse(Errno.NoEntry, $"{path}: has no version '{version}'");

        var current = (there.Entry as FileEntry)?.File;
        var isPrivate = PrivateEntries.IsPrivate(there.Self, file.File);
        if (
            (isPrivate || Caller.ShareIn(kept.Directory) is not null)
            && Authorize(EntryAction.Inspect, real, kept.Self, file) is { } closed
        )
            return Refuse(closed, path);
        if (isPrivate && current is not null && HasOtherReaders(current, file.File))
            return Refuse(
                Errno.NotPermitted,
                $"{path}: this version is private, but the file is shared or has another owner; "
                    + $"copy {versions.Child(version)} instead"
            );

        var folder = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var plan = new DirectoryProtocol.VersionPlan(folder, VersionRules.All);
        var place = new DirectoryProtocol.Destination(there.Directory, path.Name, plan);
        var shares = current?.ShareId is { } id ? NoOptions.Add(AttributeKeys.ShareId, $"{id}") : NoOptions;
        var done = await ChangeAtAsync(versions, path, _ => new DirectoryProtocol.HandOverFile(
            kept.Directory,
            Call,
            version,
            file.File.Id,
            place,
            shares
        ));
        if (done is not Done || there.Entry is not FileEntry replaced)
            return done is Done ? report : done;

        await new VersionMover(Facts, Context).ProtectAsync(there.Directory, replaced);
        var note = $"note: the replaced contents are kept as the version {HiddenNames.VersionOf(replaced.File)}";
        var lines = report.Lines.Add(note);
        if (isPrivate && !PrivateEntries.IsPrivate(there.Self, replaced.File))
            lines = lines.Add("warning: it comes back private, as the version was; 'eos share open' opens it");
        return report with { Lines = lines };
    }

    /// <summary>A file's owner and its own shares ignore its mode. A version has no record of its shares.</summary>
    private bool HasOtherReaders(FileRecord current, FileRecord earlier) =>
        current.Owner.Uid != earlier.Owner.Uid
        || (
            current.ShareId is { } id
            && ShareTable.Of(Facts.Instance()).OfEntry(new(IsFile: true, id)).Any(share => !share.HasExpired(Facts.Now))
        );
}

/// <summary>Runs <c>file touch -l</c> and <c>-u</c>, which lock or unlock a file for an application.</summary>
/// <param name="audience">The lock's audience, or null to remove the lock.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LockOperation(
    Administer request,
    string text,
    LockRules.Audience? audience,
    TimeSpan lifetime,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(text);
        if (refused is not null)
            return refused;
        var ((real, _), end) = await LookUpInParentAsync(path, follow: true);
        if (end is not null)
            return end;
        var done = await ChangeAtAsync(real.Parent, path, directory => new DirectoryProtocol.LockFile(
            directory,
            Call,
            real.Name,
            audience,
            lifetime
        ));
        var verb = audience is null ? "removed" : "created";
        return done is Done ? new Report(Op, [], [$"success: {verb} exclusive lock for '{path}'"]) : done;
    }
}
