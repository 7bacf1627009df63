using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Stores a user or team, then creates its directory as root. If it is interrupted between the two steps, repeating the
/// command completes it.
/// </summary>
internal sealed class AccountOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, RecycleBin.Keeper, facts)
{
    public const string DefaultQuota = "100G",
        DefaultFiles = "1M",
        InvalidLimits = "--quota and --files take a size above 0, such as 100G and 1M";

    private static readonly uint PrivateMode = Modes.Parse("700"),
        TeamMode = Modes.Parse("770"),
        PublicMode = Modes.Parse("755");

    private readonly List<string> _lines = [];

    /// <summary>The path of the directory to create, or null if the command creates none.</summary>
    public string? Directory { get; init; }

    /// <summary>Returns the directory's owner (root for a team), or null if the id is not assigned yet.</summary>
    public Func<InstanceState, Owner?> OwnerIn { get; init; } = _ => null;

    /// <summary>Whether the user or team existed before the command.</summary>
    public bool Exists { get; init; }

    /// <summary>Builds the configuration change from the current state and the directory's path.</summary>
    public required Func<InstanceState, string, Revision> Revise { get; init; }

    /// <summary>Builds the response from the new state and the output lines about the directory and shares.</summary>
    public required Func<InstanceState, ImmutableArray<string>, Report> Describe { get; init; }

    /// <summary>Checks whether a directory is in a mirror or a demoted tree.</summary>
    public static bool IsReadOnly(DirectoryRecord directory, InstanceState instance) =>
        instance[TreeSettings.Section, TreeSettings.KeyOf(directory.Tree)] is { } settings
        && TreeSettings.Parse(settings).State != TreeState.Writable;

    protected override async Task<IFinal> RunAsync()
    {
        if (Directory is null)
        {
            var (changed, error) = await StoreAsync("");
            return error ?? Describe(changed, [.. _lines]);
        }
        if (ParseLimit("quota", DefaultQuota) is not { } volume || ParseLimit("files", DefaultFiles) is not { } files)
            return Refuse(Errno.Invalid, InvalidLimits);
        var (path, end) = await ParseAsync(Directory);
        if (end is not null)
            return end;
        (var found, end) = await StatEntryAsync(path);
        if (end is not (null or Refused { Why: Errno.NoEntry }))
            return end;
        if (end is null && ValidateExisting(found) is { } taken)
            return taken;
        if (found is null && await IsInReadOnlyTreeAsync(path))
            return Refuse(
                Errno.ReadOnly,
                $"{path}: would be in a mirror or demoted tree; choose another path with {(admin.Request.Noun == "user" ? "--home" : "--directory")}"
            );

        (var instance, end) = await StoreAsync($"{path}");
        if (end is not null)
            return end;
        var owner = OwnerIn(instance)!.Value;
        if (found is null && await CreateDirectoryAsync(path, owner) is { } failed)
            return failed;

        // A mirror has not copied the bin and the quota, which belong to each site.
        var adopted = found is FoundDirectory { Record: { Mirrored.Length: > 0 } record } ? record : null;
        if (adopted is not null && await AdoptAsync(path, adopted) is { } rejected)
            return rejected;
        if (found is not FoundDirectory { Record.IsQuotaNode: true })
        {
            var limited = await WithOwnIdAsync(call =>
                ChangeAtAsync(path, path, directory => new QuotaProtocol.SetQuota(
                    directory,
                    call,
                    QuotaSubject.Project,
                    volume,
                    files,
                    false
                ))
            );
            if (limited is not Done)
                return limited;
            _lines.AddRange(QuotaUnits.Check(admin).Select(warning => $"warning: {warning}"));
            InvalidateCachedPath(path, path.Names.Length);
        }
        if (found is not null)
            _lines.Add($"{path} already exists and keeps its permissions");
        return Describe(instance, [.. _lines]);
    }

    private async Task<bool> IsInReadOnlyTreeAsync(EosPath path) =>
        await StatEntryAsync(path.Parent, follow: true) is (FoundDirectory { Record: var parent }, null)
        && IsReadOnly(parent, admin.Instance);

    private async Task<IFinal?> AdoptAsync(EosPath path, DirectoryRecord directory)
    {
        if (await new MovedTree(Facts, Context).EnableBinAsync(path, directory.Id) is { } error)
            return Refuse(error);
        var enforced = await WithOwnIdAsync(call =>
            ChangeAtAsync(path, path, id => new DirectoryProtocol.SetAttributes(
                id,
                call,
                "",
                NoOptions.Add(QuotaRules.EnforceKey, "1"),
                [],
                OnlyNew: false
            ))
        );
        InvalidateCachedPath(path, path.Names.Length);
        return enforced is Done ? null : enforced;
    }

    private ulong? ParseLimit(string option, string defaultValue) =>
        ByteCount.Parse(admin.Has(option) ? admin.Option(option) : defaultValue) is > 0 and var value ? value : null;

    private Refused? ValidateExisting(FoundEntry found)
    {
        if (
            found is not FoundDirectory { Record: var record }
            || OwnerIn(admin.Instance) is not { } owner
            || record.Owner.Uid != owner.Uid
            || (owner.Uid == 0 && record.Owner != owner)
        )
            return Refuse(
                Errno.Exists,
                $"{found.Path}: exists and belongs to somebody else; choose another path with "
                    + (
                        admin.Request.Noun == "user"
                            ? "--home, or specify its owner with --uid"
                            : "--directory, or specify its group with --gid"
                    )
            );
        var isRepeated = admin.Instance.Recent.Contains($"{Op}");
        return Exists && record.IsQuotaNode && !isRepeated
            ? Refuse(Errno.Exists, $"{admin.Word(0)} already exists")
            : null;
    }

    private async Task<Result<InstanceState>> StoreAsync(string path)
    {
        var dormant = await DormantShares.FindAsync(admin.Instance, Revise(admin.Instance, path), Facts, Context);
        _lines.AddRange(dormant.Describe(admin.Users));
        var change = new InstanceProtocol.Change(Op, now => dormant.EndWith(Revise(now, path), now));
        return await Context.AskInstanceAsync(change with { MayRevoke = Directory is null }) switch
        {
            InstanceProtocol.Changed changed => changed.State,
            InstanceProtocol.NotChanged not => Refuse(not.Refusal),
            _ => new Result<InstanceState>(new Unknown(Op, "the metadata store does not respond")),
        };
    }

    /// <summary>Creates the directory, private from the start regardless of its parent's permissions.</summary>
    private async Task<IFinal?> CreateDirectoryAsync(EosPath path, Owner owner)
    {
        var made = await WithOwnIdAsync(call =>
            new MakeDirectoryOperation(
                new MakeDirectory(HeadOf(call), $"{path.Parent}", Parents: true, PublicMode),
                Who,
                Facts
            ).RunAsync(Context)
        );
        if (made is not Done)
            return made;
        var (parent, end) = await GetCachedDirectoryAsync(path.Parent);
        if (end is not null)
            return end;

        var isTeam = owner.Uid == 0;
        var attributes = AttributeRules
            .Inherited(parent.Record, path.Name)
            .RemoveRange([
                EntryAcl.SysKey,
                EntryAcl.UserKey,
                EntryAcl.OwnerKey,
                AttributeKeys.ShareOwner,
                OwnershipRules.OwnerKey,
                AttributeRules.LinkKey,
                PosixAcl.DefaultKey,
            ])
            .SetItem(PosixRules.Key, PosixRules.Posix)
            .SetItem(QuotaRules.EnforceKey, "1")
            .SetItem(RecycleBin.Key, $"{RecycleBin.Root(Facts.Settings.Instance)}/");
        if (isTeam)
            attributes = attributes.Add(PosixAcl.DefaultKey, PosixAcl.OfTeam).Add(EntryAcl.SysKey, $"g:{owner.Gid}:t");
        var template = new DirectoryRecord(
            default,
            default,
            owner,
            (isTeam ? TeamMode : PrivateMode) | Permission.Inherit,
            Times.At(Facts.Now),
            attributes
        )
        {
            SetIds = isTeam ? SetIds.Group : 0,
        };
        var child = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.MakeChild(
            parent.Directory,
            call,
            path.Name,
            child,
            null
        )
        {
            Template = template,
        });
        return reply is DirectoryProtocol.ChildMade ? null : Refuse(reply, path);
    }
}
