using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// `file rename`, which refuses a name that is there, and `mv`, which replaces a file, puts things into a directory
/// that is there, and takes the place of one there that is empty. The last path component is never followed if it is a
/// symbolic link, except to a directory to put things into.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RenameOperation(Rename request, VirtualIdentity who, OperationFacts facts)
    : RecycleOperation(request.Head, who, facts)
{
    /// <summary>The new name.</summary>
    /// <param name="Path">Without symbolic links.</param>
    /// <param name="Directory">What the directory of the name says of itself.</param>
    /// <param name="There">What has the name already, where that matters.</param>
    private sealed record Target(EosPath Path, DirectoryRecord Directory, DirectoryEntry? There);

    protected override async Task<IFinal> RunAsync()
    {
        var (from, refused) = await ParseAsync(request.From);
        if (refused is not null)
            return refused;
        (var to, refused) = await ParseAsync(request.To);
        if (refused is not null)
            return refused;
        if (from.IsRoot || (to.IsRoot && (!request.Overwrite || request.IsExact)))
            return Refuse(Errno.Busy, "/: can't be renamed");

        var ((source, found), missing) = await LookAtAsync(from, Op);
        if (missing is not null)
            return missing;
        if (found.Earlier is DirectoryProtocol.Done)
            return new Done(Op); // it has happened, and what is left is the directories' business
        if (found.Entry is not { } moved)
            return Refuse(Errno.NoEntry, $"{from}: no such file or directory");
        if (moved is FileEntry && from.MustBeDirectory)
            return Refuse(Errno.NotADirectory, $"{from}: is not a directory");
        if (LimitOf(moved, source) is { } limitOfSource)
            return Refuse(limitOfSource);
        if (AccessRules.Check(Caller, found.Self, Intent.RenameOut, moved) is { } denied)
            return Refuse(denied, from);

        var (target, end) = OnlyChangesName(from, to, moved)
            ? new Target(source.Parent.Child(to.Name), found.Self, There: null)
            : await FindTargetAsync(from, to, moved);
        if (end is not null)
            return end;
        if (
            (
                LimitOf(moved, target.Path)
                ?? Limits.Move(source, target.Path, isDirectory: moved is ChildEntry)
                ?? ReservedNames.CheckRename(source, target.Path, moved)
            ) is
            { } limit
        )
            return Refuse(limit);
        if (request.Overwrite && moved is ChildEntry tree && target.There is ChildEntry empty && empty.Id != tree.Id)
        {
            var left = await WithOwnIdAsync(call => RemoveDirectoryAsync($"{to}", target.Directory, empty, call));
            if (left is not null)
                return Refuse(left);
        }
        return await MoveAsync(from, found, target);
    }

    private async Task<IFinal> MoveAsync(EosPath from, DirectoryProtocol.Found found, Target target)
    {
        var source = found.Directory;
        var moved = found.Entry;
        var order = new MoveOrder(from, source, from.Name, target.Directory.Id, target.Path.Name, request.Overwrite);
        if (request.Overwrite && moved is FileEntry)
        {
            var (displacement, end) = await PlanDisplacementAsync(target);
            if (end is not null)
                return end;
            (var directory, end) = await KnowAsync(target.Path.Parent);
            if (end is not null)
                return end;
            if (KeepsObjects(directory))
                displacement = (displacement ?? new(null, null)) with { InVersionedBucket = true };
            order = order with { Displaces = displacement };
        }
        var done = await MoveEntryAsync(order with { Seen = found }, Call);
        if (done is Done && moved is FileEntry)
            await MoveVersionsAsync(order, target);
        return done;
    }

    /// <summary>Nothing needs to be known of the new name then: the directory refuses one that is taken.</summary>
    private bool OnlyChangesName(EosPath from, EosPath to, DirectoryEntry moved) =>
        moved is FileEntry
        && !request.Overwrite
        && !to.MustBeDirectory
        && from.Parent.Names.AsSpan().SequenceEqual(to.Parent.Names.AsSpan());

    private Refusal? LimitOf(DirectoryEntry moved, EosPath path) =>
        moved is ChildEntry ? Limits.TakeTree(path) : Limits.ChangeFile(path);

    /// <summary>The new name is the given one, or the old one in the directory that is given.</summary>
    private async Task<Result<Target>> FindTargetAsync(EosPath from, EosPath to, DirectoryEntry moved)
    {
        var named = default(Target);
        if (!to.IsRoot)
        {
            var ((path, found), end) = await LookAtAsync(to, Op);
            if (end is not null)
                return new(end);
            named = new Target(path, found.Self, found.Entry);
            var isFile = found.Entry is FileEntry { File: var file } && (!file.IsLink || request.IsExact);
            if (isFile && (to.MustBeDirectory || moved is ChildEntry))
                return Refuse(Errno.NotADirectory, $"{to}: is not a directory");
            if (found.Entry is null && to.MustBeDirectory && moved is FileEntry)
                return Refuse(Errno.NoEntry, $"{to}: no such directory");
            if (request.IsExact && found.Entry is ChildEntry && moved is FileEntry)
                return Refuse(Errno.IsADirectory, $"{to}: is a directory");
            if (!request.Overwrite || request.IsExact || found.Entry is null || isFile)
                return named;
        }

        // a directory, or a link that may lead to one
        var inside = to.Child(from.Name);
        var ((at, there), missing) = await LookAtAsync(inside, Op);
        if (missing is Refused { Why: not Errno.AccessDenied } && named is { There: FileEntry })
            return named; // the link itself is replaced
        if (missing is not null)
            return new(missing);
        if (there.Entry is ChildEntry && moved is FileEntry)
            return Refuse(Errno.IsADirectory, $"{inside}: is a directory");
        if (there.Entry is FileEntry && moved is ChildEntry)
            return Refuse(Errno.NotADirectory, $"{inside}: is not a directory");
        return new Target(at, there.Self, there.Entry);
    }

    /// <summary>
    /// What is to become of a file that has the new name, there or on its way: a version, or what the recycle bin
    /// takes.
    /// </summary>
    /// <returns>Null: it is removed.</returns>
    private async Task<Result<DirectoryProtocol.Displacement?>> PlanDisplacementAsync(Target target)
    {
        var attributes = await EffectiveAsync(target.Directory);
        if (VersionRules.Wanted(attributes) is var keep and > 0)
        {
            var folder = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
            return new DirectoryProtocol.Displacement(new DirectoryProtocol.VersionPlan(folder, keep), null);
        }
        var path = target.Path;
        var directory = target.Directory with { Attributes = attributes };
        var (takes, wrong) = RecycleBin.Takes(Policy, Bin, path, directory);
        if (wrong is not null)
            return Refuse(wrong, path);
        if (!takes)
            return new(null, null);
        var none = ImmutableSortedDictionary<string, string>.Empty;
        if (target.There is not FileEntry { File: var file })
            return new DirectoryProtocol.Displacement(null, new DirectoryProtocol.BinPlan(default, null, none));

        var (bin, end) = await FindRoomAsync(
            path,
            RecycleBin.BinOf(target.Directory, file.Owner),
            BinLoad.Measure(file)
        );
        if (end is not null)
            return new(end);
        var name = RecycleNames.Entry(path, new RecycleKey(file.Id.Value, IsTree: false));
        var place = new DirectoryProtocol.Destination(bin, name, null);
        return new DirectoryProtocol.Displacement(null, new DirectoryProtocol.BinPlan(file.Id, place, Marks(path)));
    }

    /// <summary>
    /// The versions of a file go with it, in place of those of the file that it has replaced; that file, where it is a
    /// version now, is among them.
    /// </summary>
    private async Task MoveVersionsAsync(MoveOrder file, Target target)
    {
        var order = file with
        {
            Name = HiddenNames.VersionsOf(file.Name),
            NewName = HiddenNames.VersionsOf(file.NewName),
            Overwrite = false,
            Displaces = null,
        };
        var own = await AskAsync(Lookup(order.Source, order.Name));
        if (own is not DirectoryProtocol.Found { Entry: ChildEntry versions })
            return;
        var other = await AskAsync(Lookup(order.Target, order.NewName));
        if (other is DirectoryProtocol.Found { Entry: ChildEntry old })
        {
            Learn(order.Source, versions);
            Learn(order.Target, old);
            if (target.There is FileEntry { File: var replaced } && file.Displaces is { Versions: not null })
            {
                var stays = new DirectoryProtocol.Destination(versions.Id, HiddenNames.VersionOf(replaced), null);
                var none = ImmutableSortedDictionary<string, string>.Empty;
                var gone = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.HandOverFile(
                    old.Id,
                    call,
                    stays.Name,
                    replaced.Id,
                    stays,
                    none
                ));
                if (gone is not DirectoryProtocol.Done)
                    return;
            }
            var folder = target.Path.Parent.Child(order.NewName);
            await new PurgeVersionsOperation(request.Head, folder, 0, Who, Facts).RunAsync(Context);
        }
        await WithOwnIdAsync(call => MoveEntryAsync(order, call));
    }
}
