using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>recycle keep PATH</c>, which puts a copy of a file into the bin before the console replaces it. The
/// file itself stays, so that the upload keeps its owner, permissions and shares. With <c>--restore</c>, it fails if
/// nothing would keep the file. A retry can add a second copy, and a crash leaves a staged upload to expire.
/// </summary>
internal sealed class RecycleKeepOperation(AdminFacts admin, OperationFacts facts)
    : RecycleOperation(admin.Request.Head, admin.Who, facts)
{
    /// <summary>The attributes that decide who can read a file.</summary>
    private static readonly string[] AccessKeys =
    [
        AttributeKeys.Permissions,
        AttributeKeys.SysAcl,
        AttributeKeys.UserAcl,
        AttributeKeys.OwnerAcl,
        AttributeKeys.CreatedFor,
        PosixAcl.AccessKey,
        PrivateEntries.InheritedKey,
    ];

    internal override bool IsDisplacedByRestore { get; init; } = admin.Has("restore");

    protected override async Task<IFinal> RunAsync()
    {
        var (path, end) = await ParseAsync(admin.Word(0));
        if (end is not null)
            return end;
        if (path.IsRoot)
            return Refuse(Errno.IsADirectory, $"{path}: is a directory");
        var ((real, found), missing) = await LookUpInParentAsync(path, follow: true);
        if (missing is not null)
            return missing;
        if (found.Entry is not FileEntry { File.IsLink: false } file)
            return Refuse(found.Entry is null ? Errno.NoEntry : Errno.Invalid, $"{path}: is not a regular file");
        if (
            Authorize(EntryAction.Replace, real, found.Self, file) is { } denied
            && Authorize(EntryAction.Write, real, found.Self, file) is not null
        )
            return Refuse(denied, path);
        (var directory, end) = await GetEffectiveDirectoryAsync(real.Parent);
        if (end is not null)
            return end;

        var keepsVersion =
            PlanRemoval(new Removal.ByUpload(directory.Record)) is EntryFate.Version
            || (BucketRulesOf(directory) is { } bucket && KeyHistory.IsKept(file, bucket));
        var hasBin = PlanRemoval(new Removal.OfFile(real, directory.Record)) is EntryFate.Recycle;
        var needsCopy = !keepsVersion && file.File.Content.Size > 0;
        if (needsCopy && !hasBin && IsDisplacedByRestore)
            return Refuse(
                Errno.NotPermitted,
                $"{path}: its current contents could not be kept; enable the bucket's versioning first"
            );
        if (!needsCopy || !hasBin)
            return new Report(Op, [], [$"success: {path} needs no copy in the recycle bin"]);
        if (!real.Role.HasKey() || file.File.IsOffline())
            return Refuse(Errno.NotSupported, $"{path}: a file with hard links or only on tape cannot be kept");
        if (await IsFullAsync(directory, file.File.Owner))
            return Refuse(Errno.QuotaExceeded, $"{path}: the quota is used up, and the recycle bin is full");
        return await KeepAsync(directory, file, real);
    }

    /// <summary>Unlike a deletion, a copy takes more space, so it must not grow a bin without bounds.</summary>
    private async Task<bool> IsFullAsync(KnownPlace directory, Owner owner)
    {
        if (!await Quota.IsOverAllowanceAsync(directory))
            return false;
        var space = SpaceAttributes.SpaceOf(directory.Record.Attributes) is { Length: > 0 } named
            ? named
            : Facts.Settings.Usual.Space;
        return await Quota.AskVolumeLeftAsync(directory, space, owner) == 0;
    }

    private async Task<IFinal> KeepAsync(KnownPlace directory, FileEntry original, EosPath path)
    {
        var (id, file) = (directory.Directory, original.File);
        if (await BinClient.CheckCapacityAsync(BinLoad.Measure(file)) is { } full)
            return Refuse(full, path);
        var (copy, end) = await CopyVersionOperation.CopyAsync(directory, id, original, Op, Facts, Context, true);
        if (end is not null)
            return end;
        (var to, end) = await FindBinDestinationAsync(path, directory.Record, file with { Id = copy!.Value });
        if (end is not null)
            return end;

        // The copy may have inherited the directory's default ACL, which the file itself need not have.
        var staged = CopyVersionOperation.StagedNameOf(file);
        var attributes = file
            .Attributes.Where(one => AttributeKeys.IsPlain(one.Key) || AccessKeys.Contains(one.Key))
            .ToImmutableSortedDictionary(StringComparer.Ordinal)
            .SetItems(await CreateMarksOfReplacedAsync(path, file));
        Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand>[] steps =
        [
            call => new DirectoryProtocol.SetAttributes(id, call, staged, NoOptions, [PosixAcl.AccessKey], false),
            call => new DirectoryProtocol.ChangeMode(id, call, staged, file.Mode) { SetIds = SetIds.KeepsMark },
            call => new DirectoryProtocol.ChangeOwner(id, call, staged, file.Owner.Uid, file.Owner.Gid),
            call => new DirectoryProtocol.HandOverFile(id, call, staged, copy.Value, to, attributes),
        ];
        foreach (var step in steps)
        {
            var reply = await AsKeeperAsync(call => AskAsync(step(call)));
            if (reply is not (DirectoryProtocol.Done or DirectoryProtocol.Refused { Why: Errno.NoData }))
                return Refuse(reply, path);
        }

        return new Report(Op, [], [$"success: the recycle bin has a copy of {path}"]);
    }
}
