using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>From a path to the directory that it means.</summary>
public partial class DirectoryClient
{
    /// <summary>How often a walk starts again because a directory that the cache knew is gone.</summary>
    private const int MaxWalks = 4;

    /// <summary>How many symbolic links are followed for one path, as on Linux; with more it is a loop.</summary>
    private protected const int MaxLinks = 40;

    /// <summary>A directory that was found by its path.</summary>
    /// <param name="Path">The way there without symbolic links.</param>
    /// <param name="Links">Links followed so far.</param>
    /// <param name="QuotaAbove">The deepest quota node above it, and how many names deep that lies.</param>
    protected record Place(DirectoryId Directory, EosPath Path, int Links, (DirectoryId Node, int Depth)? QuotaAbove)
    {
        /// <summary>A directory above it is a bucket that keeps versions, or has kept them.</summary>
        internal bool HasVersioningAbove { get; init; }
    }

    /// <summary>A directory that was found by its path, and what it says of itself.</summary>
    protected sealed record KnownPlace(Place Found, DirectoryRecord Record) : Place(Found)
    {
        /// <summary>The quota node that accounts for what is in the directory.</summary>
        public DirectoryId? DeepestQuotaNode => Record.IsQuotaNode ? Record.Id : QuotaAbove?.Node;

        /// <summary>It is, or lies in, a bucket that may have S3 versions.</summary>
        internal bool HasVersioning => HasVersioningAbove || Record.Attributes.ContainsKey(ObjectAttributes.Versioning);

        /// <summary>Its path.</summary>
        public EosPath DeepestQuotaPath =>
            Record.IsQuotaNode || QuotaAbove is not { } above ? Path : Path.Above(above.Depth);
    }

    /// <summary>A directory on the way, and what it has of the name that comes next.</summary>
    private readonly record struct Waypoint(DirectoryRecord Record, DirectoryEntry? Entry);

    /// <summary>The path that a text means: one itself, a number like `fid:12`, or `cid:7/name`.</summary>
    protected async Task<Result<EosPath>> ParseAsync(string text)
    {
        if (EntryNumber.IsOne(text))
            return await (
                text.Split('/', 2) is [var directory, var name] ? FindInAsync(directory, name) : FindByNumberAsync(text)
            );
        var (path, refusal) = EosPath.Parse(PathMap.Apply(facts.Instance(), text));
        if (path is null)
            return Refuse(refusal!);
        if (Limits.Look(path) is { } limit)
            return Refuse(limit);
        if (PathRoute.Find(facts.Instance(), facts.Endpoints(), path.ToString()) is { } route)
            return new(new Elsewhere(head.Op, path.ToString(), route.Host, route.Port, route.HttpPort));
        return path;
    }

    /// <summary>The path of what can only be a file: with a slash at its end it is none.</summary>
    /// <param name="ofDirectory">Why a directory is refused.</param>
    protected async Task<Result<EosPath>> ParseFileAsync(string text, Errno ofDirectory = Errno.IsADirectory)
    {
        var (path, end) = await ParseAsync(text);
        if (end is not null)
            return new(end);
        if (!path.IsRoot && !path.MustBeDirectory)
            return path;
        var isDirectory = ofDirectory == Errno.Exists ? "file exists" : "is a directory";
        if (path.IsRoot)
            return Refuse(ofDirectory, $"/: {isDirectory}");

        var (there, missing) = await LookAtAsync(path, follow: true);
        if (missing is not null)
            return new(missing);
        if (AccessRules.Check(Caller, there.Found.Self, Intent.Enter, there.Found.Entry) is { } denied)
            return Refuse(denied, path);
        return there.Found.Entry switch
        {
            null => Refuse(Errno.NoEntry, $"{path}/: no such directory"),
            FileEntry { File.IsLink: false } => Refuse(Errno.NotADirectory, $"{path}: is not a directory"),
            _ => Refuse(ofDirectory, $"{path}: {isDirectory}"),
        };
    }

    /// <summary>
    /// Walks down to a directory, with the right to enter each one on the way (EACCES) but not the last. Symbolic links
    /// are followed. One on the way that does not answer is passed by what it said last: a node that is lost has
    /// directories above others that live elsewhere, and those go on.
    /// </summary>
    /// <param name="links">Links that were followed to get to this path.</param>
    protected Task<Result<Place>> ResolveAsync(EosPath path, int links = 0) =>
        AnchorOf(path) is { } anchor ? WalkToAsync(anchor, path, links) : WalkAsync(path, links);

    private Anchor? AnchorOf(EosPath path)
    {
        if (head.Anchors.IsEmpty)
            return null;
        var text = path.ToString();
        return head.Anchors.FirstOrDefault(anchor => anchor.Path == text);
    }

    private Refused Moved(EosPath path) => Refuse(Errno.Stale, $"{path}: was renamed, removed or replaced");

    /// <summary>The client may know better than this node remembers, so a miss is checked by a second walk.</summary>
    private async Task<Result<Place>> WalkToAsync(Anchor anchor, EosPath path, int links)
    {
        for (var walk = 0; walk < 2 && !anchor.IsFile; walk++)
        {
            var (place, end) = await WalkAsync(path, links);
            if (end is null && place.Directory.Value == anchor.Number)
                return place;
            if (end is not (null or Refused { Why: Errno.NoEntry or Errno.NotADirectory }))
                return new(end);
            ForgetWay(path, path.Names.Length);
        }
        return Moved(path);
    }

    private async Task<Result<Place>> WalkAsync(EosPath path, int links)
    {
        var way = path;
        var at = DirectoryId.Root;
        var quotaAbove = default((DirectoryId, int)?);
        var hasVersioning = false;
        var walks = 1;
        for (var depth = 0; depth < way.Names.Length; depth++)
        {
            var name = way.Names[depth];
            if ((Remembered(at, name) ?? await LookOnWayAsync(at, name)) is not { } point)
            {
                ForgetWay(way, depth);
                if (++walks > MaxWalks)
                    return NotThere(path);
                at = DirectoryId.Root;
                quotaAbove = null;
                hasVersioning = false;
                depth = -1;
                continue;
            }
            await LearnLinkAsync(point.Record);
            if (AccessRules.Check(Caller, point.Record, Intent.Enter) is { } denied)
                return Refuse(denied, path);
            switch (point.Entry)
            {
                case ChildEntry child:
                    if (point.Record.IsQuotaNode)
                        quotaAbove = (at, depth);
                    hasVersioning |= point.Record.Attributes.ContainsKey(ObjectAttributes.Versioning);
                    _seeds[child.Id] = child.Seed;
                    at = child.Id;
                    break;
                case FileEntry { File: { IsLink: true, IsHardLink: false } } link:
                    if (link.File.Owner.Uid == 0 && point.Record.Owner.Uid == 0)
                        Limits.FollowLinkOfRoot(way.Above(depth + 1), link.File.Link);
                    (way, var end) = FollowLink(way, depth, link.File.Link, ++links);
                    if (end is not null)
                        return new(end);
                    at = DirectoryId.Root;
                    quotaAbove = null;
                    hasVersioning = false;
                    depth = -1;
                    break;
                case FileEntry:
                    return Refuse(Errno.NotADirectory, $"{path}: '{name}' is not a directory");
                default:
                    return NotThere(path);
            }
        }
        return new Place(at, way, links, quotaAbove) { HasVersioningAbove = hasVersioning };
    }

    /// <summary>Null: this node has not seen it lately.</summary>
    private Waypoint? Remembered(DirectoryId directory, string name) =>
        facts.Cache.Find(directory, name, facts.Now) is var (record, child) ? new Waypoint(record, child) : null;

    /// <summary>Null: the directory is gone.</summary>
    private async Task<Waypoint?> LookOnWayAsync(DirectoryId directory, string name)
    {
        var last = FollowsAttributeLinks ? facts.Cache.Last(directory, name, facts.Now) : null;
        var reply = await AskAsync(Lookup(directory, name), last is null ? null : facts.Settings.PathPatience);
        if (reply is DirectoryProtocol.Found found)
        {
            facts.Cache.Remember(found.Self, facts.Now);
            if (found.Entry is ChildEntry child)
                facts.Cache.Remember(directory, child, facts.Now, found.Self.Times.Changed);
            return new Waypoint(found.Self, found.Entry);
        }
        if (reply is not null || last is not { } old)
            return null;
        facts.Cache.Believe(directory, name, facts.Now);
        return new Waypoint(old.Record, old.Child);
    }

    /// <summary>From a directory to where a link in it points.</summary>
    protected Result<EosPath> Follow(Place place, string name, string target) =>
        FollowLink(place.Path.Child(name), place.Path.Names.Length, target, place.Links + 1);

    /// <summary>The same for a hard link too. That leads to itself if it has changed meanwhile.</summary>
    private protected async Task<Result<EosPath>> FollowAsync(Place place, string name, string target, bool isHard)
    {
        if (!isHard)
            return Follow(place, name, target);
        var link = place.Path.Child(name);
        if (place.Links >= MaxLinks)
            return Refuse(Errno.Stale, $"{link}: the file of this hard link is not found");
        var file = await Shared.LocateAsync(place.Directory, link, target) ?? link;
        if (place.Links > 0)
            ForgetWay(file, file.Names.Length - 1); // this may be a second try, after an old way has misled the first
        return file;
    }

    /// <summary>
    /// The way from the root over the target of a link, which is the name at that depth. Refused with ELOOP, and for
    /// what a path may be refused.
    /// </summary>
    private Result<EosPath> FollowLink(EosPath way, int depth, string target, int links)
    {
        if (links > MaxLinks)
            return Refuse(Errno.Loop, $"{way}: more than {MaxLinks} symbolic links");
        var (path, refusal) = way.Above(depth).Follow(target);
        if (path is null)
            return Refuse(refusal!);
        return way.Names[(depth + 1)..].Aggregate(path, (p, name) => p.Child(name));
    }

    private Refused NotThere(EosPath path) => Refuse(Errno.NoEntry, $"{path}: no such file or directory");

    /// <summary>
    /// Walks down to a directory and learns its attributes, from memory if they were seen lately. They are for
    /// decisions: what is shown of them needs <see cref="Limits"/>.
    /// </summary>
    /// <param name="links">Links that were followed to get to this path.</param>
    protected async Task<Result<KnownPlace>> KnowAsync(EosPath path, int links = 0)
    {
        var (place, end) = await ResolveAsync(path, links);
        if (end is not null)
            return new(end);
        if (facts.Cache.Record(place.Directory, facts.Now) is { } known)
        {
            await LearnLinkAsync(known);
            return new KnownPlace(place, known);
        }
        (var asked, end) = await AskAtAsync(path, directory => Lookup(directory, ""), links, isLimited: false);
        if (end is not null)
            return new(end);
        if (asked.Reply is not DirectoryProtocol.Found found)
            return NotThere(path);
        facts.Cache.Remember(found.Self, facts.Now);
        return new KnownPlace(asked.Place, found.Self);
    }

    /// <summary>
    /// Asks a directory that was found by its path, if the caller's limits let it. If it is gone, the way there was
    /// remembered wrongly: walks again and asks whoever has the name now.
    /// </summary>
    /// <param name="links">Links that were followed to get to this path.</param>
    /// <param name="isLimited">False: what it answers is not for the caller.</param>
    protected async Task<Result<(Place Place, DirectoryProtocol.IReply? Reply)>> AskAtAsync(
        EosPath path,
        Func<DirectoryId, IForDirectory> messageTo,
        int links = 0,
        bool isLimited = true
    )
    {
        var answered = default((Place, DirectoryProtocol.IReply?));
        for (var walk = 0; walk < MaxWalks; walk++)
        {
            var (place, end) = await ResolveAsync(path, links);
            if (end is not null)
                return new(end);
            var message = messageTo(place.Directory);
            if (isLimited && Limits.Tell(place.Path, message) is { } limit)
                return Refuse(limit);
            var reply = await AskAsync(message);
            answered = (place, reply);
            if (reply is DirectoryProtocol.LinkWanted wanted)
                await LearnLinkAsync(wanted.Link);
            else if (reply is DirectoryProtocol.Gone)
                ForgetWay(place.Path, place.Path.Names.Length);
            else
                break;
        }
        return answered;
    }

    /// <summary>What the directory of a path says of its last name.</summary>
    /// <param name="earlier">Also what became of this operation there.</param>
    /// <param name="follow">If that is a symbolic link, what its target is.</param>
    /// <returns>
    /// Also the path without symbolic links. It is the root if a link leads there, and the link is what was found.
    /// </returns>
    protected async Task<Result<(EosPath Path, DirectoryProtocol.Found Found)>> LookAtAsync(
        EosPath path,
        OpId? earlier = null,
        bool follow = false
    )
    {
        var target = path;
        var links = 0;
        var hardLink = default(EosPath);
        while (true)
        {
            var ((place, reply), end) = await AskAtAsync(
                target.Parent,
                directory => Lookup(directory, target.Name, earlier),
                links
            );
            var isMissing =
                end is Refused { Why: Errno.NoEntry or Errno.NotADirectory }
                || reply is DirectoryProtocol.Gone or DirectoryProtocol.Found { Entry: null };
            if (isMissing && hardLink is not null) // its file has just moved
            {
                (target, hardLink) = (hardLink, null);
                continue;
            }
            if (end is not null)
                return new(end);
            if (reply is not DirectoryProtocol.Found found)
                return Refuse(reply, path);
            if (!follow || found.Entry is not FileEntry { File.IsLink: true } link)
                return (place.Path.Child(target.Name), found);
            if (AccessRules.Check(Caller, found.Self, Intent.Enter) is { } denied)
                return Refuse(denied, target);
            hardLink = link.File.IsHardLink ? target : null;
            (target, end) = await FollowAsync(place, link.Name, link.File.Link, link.File.IsHardLink);
            if (end is not null)
                return new(end);
            if (target.IsRoot)
                return (target, found);
            links = place.Links + 1;
        }
    }

    /// <summary>
    /// A directory that was reached by a remembered name is gone: nothing on the way there is believed any more.
    /// </summary>
    private protected void ForgetWay(EosPath path, int depth)
    {
        var at = DirectoryId.Root;
        for (var i = 0; i < depth; i++)
        {
            var child = facts.Cache.Forget(at, path.Names[i]);
            facts.Cache.Forget(at);
            if (child is null)
                return;
            at = child.Id;
        }
    }
}
