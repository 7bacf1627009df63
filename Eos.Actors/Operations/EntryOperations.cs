using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Runs <c>ln</c> and <c>file symlink</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MakeLinkOperation(MakeLink request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(request.Path, Errno.Exists);
        if (refused is not null)
            return refused;
        var (parent, missing) = await GetCachedDirectoryAsync(path.Parent);
        if (missing is not null)
            return missing;
        if (ReservedNames.CheckTarget(parent.Path.Child(path.Name)) is { } reserved)
            return Refuse(reserved);
        var target = request.Target;
        if (EntryNumber.IsOne(target) && !request.IsLiteral)
        {
            (var found, refused) = await ParseAsync(target);
            if (refused is not null)
                return refused;
            target = found.ToString();
        }
        if (await IsUselessAsBucketAsync(parent.Path, target))
            return Refuse(Errno.NotPermitted, $"{path}: {BucketLinks.Rule}");
        var file = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        return await ChangeAtAsync(path.Parent, path, directory => new DirectoryProtocol.MakeLink(
            directory,
            Call,
            path.Name,
            file,
            target,
            request.Replace
        )
        {
            Bucket = BucketRulesOf(parent),
        });
    }

    /// <summary>Checks for a link among the buckets that S3 would not serve. A missing target may come later.</summary>
    private async Task<bool> IsUselessAsBucketAsync(EosPath parent, string target)
    {
        if ($"{parent}" != ObjectNames.BucketsOf(Facts.Settings.Instance) || TreeRules.IsMirror(Caller))
            return false;
        if (parent.Follow(target).Path is not { } path)
            return false;

        var (found, end) = await StatEntryAsync(path, follow: true);
        if (end is not null)
            return end is Refused { Why: Errno.AccessDenied or Errno.NotPermitted };
        return found is not FoundDirectory directory
            || !BucketLinks.IsServed(new(Who.Uid, Who.Gid), target, directory.Record.Owner, $"{directory.Path}");
    }
}

/// <summary>Runs <c>touch</c>, following symbolic links.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TouchOperation(TouchFile request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    /// <inheritdoc cref="FileHolder.VolumeLeft"/>
    private ulong? _volumeLeft;

    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(request.Path);
        if (refused is not null)
            return refused;
        var file = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        return await ChangeThroughLinksAsync(path, at => TouchAsync(at, file));
    }

    private async Task<Result<FoundLink>> TouchAsync(ChangeTarget at, FileId file)
    {
        var (path, links, _) = at;
        var (directory, missing) = await GetCachedDirectoryAsync(path.Parent, links);
        if (missing is not null)
            return new(missing);
        if (ReservedNames.CheckWrite(directory.Path.Child(path.Name)) is { } reserved)
            return Refuse(reserved);
        var (choice, bad) = LayoutPolicy.FindSpace(
            Facts.QuestionOf(directory.Record.Attributes) with
            {
                MayPass = Who.IsSudoer,
            }
        );
        if (bad is not null)
            return Refuse(bad, path);
        if (await AskQuotaForNewAsync(directory, path, choice.Space) is { } exceeded)
            return Refuse(exceeded, path);

        var layout = (request.Placed ? choice : choice with { Type = LayoutType.Plain, Stripes = 1 }).Layout;
        var ((place, reply), end) = await AskAtAsync(
            path.Parent,
            parent => new DirectoryProtocol.TouchFile(parent, Call, path.Name, file, layout, request.Truncate)
            {
                NewMode = request.NewMode,
                Special = request.Special,
                SetIds = request.SetIds,
                Delegates = IsHeld && request.Opens.HasFlag(MountProtocol.Rights.Write),
                Bucket = BucketRulesOf(directory),
                MustExist = at.MustExist,
            },
            links
        );
        if (end is not null)
            return new(end);
        if (reply is DirectoryProtocol.Done { Created: { } created, Self: { } self } && request.WantsStatus)
            return new(await HoldAsync(self, place.Path.Child(path.Name), created));
        if (reply is DirectoryProtocol.Done && request.WantsStatus)
            return new(await DescribeAsync(place.Directory, place.Path.Child(path.Name)));
        return reply is DirectoryProtocol.LinkMet met
            ? new FoundLink(place, met)
            : new Result<FoundLink>(OutcomeOf(reply, path));
    }

    /// <summary>Describes the file only if this request created it, as the caller opens it unchecked.</summary>
    private async Task<IFinal> DescribeAsync(DirectoryId directory, EosPath path) =>
        await AskAsync(Lookup(directory, path.Name)) switch
        {
            DirectoryProtocol.Found { Entry: FileEntry { File: var file } } found when file.Open.Op == Op => IsHeld
                ? await HoldAsync(found.Self, path, file)
                : new Status(Op, path.ToString(), EntryListing.ToEntry(path.Name, file)),
            DirectoryProtocol.Found { Entry: not null } => Refuse(
                Errno.Exists,
                $"{path}: was replaced by another file"
            ),
            _ => new Done(Op),
        };

    private bool IsHeld => request.Opens != default;

    /// <summary>Holds a new file open for its creator, who may use it regardless of its mode.</summary>
    private async Task<IFinal> HoldAsync(DirectoryRecord directory, EosPath path, FileRecord file)
    {
        var usable = new FileEntry(path.Name, file with { Mode = file.Mode | Modes.OwnerReadWrite });
        var rights = await FindLastingRightsAsync(request.Head, path, directory, usable, request.Opens);
        var holder = new FileHolder(request.Head, Who, Facts, Context) { VolumeLeft = _volumeLeft, IsNew = true };
        var held = await holder.DescribeAsync(path, file, rights, asksQuota: true);
        return held with { TakesSettings = !Facts.IsAudited && RewriteRules.CanDeferSettings(directory, Caller, file) };
    }

    /// <summary>Checks quota for a new file. Touching an existing file needs none.</summary>
    private async Task<Refusal?> AskQuotaForNewAsync(KnownPlace directory, EosPath path, string space)
    {
        (var exceeded, _volumeLeft) = await AskQuotaAsync(directory, space, 0, path.Name, replaces: false);
        if (exceeded is null)
            return null;
        var there = await AskAsync(Lookup(directory.Directory, path.Name));
        return there is DirectoryProtocol.Found { Entry: not null } ? null : exceeded;
    }
}

/// <summary>Runs <c>file tag</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TagPlaceOperation(TagPlace request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(request.Path);
        if (refused is not null)
            return refused;
        return await ChangeAtAsync(path.Parent, path, directory => new DirectoryProtocol.TagPlace(
            directory,
            Call,
            path.Name,
            request.Fs,
            request.Tag
        ));
    }
}
