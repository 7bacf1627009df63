using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.HardLinkProtocol;
using static Eos.Namespace.HardLinkRules;

namespace Eos.Namespace;

/// <summary>
/// Keeps the <see cref="SharedNames"/> of hidden files up to date across all commands. A link is counted before it is
/// created and until after its removal, so a file is never deleted while a name refers to it.
/// </summary>
internal static class LinkCounts
{
    private static readonly string[] AclKeys = [EntryAcl.SysKey, EntryAcl.UserKey, EntryAcl.EvaluateKey];

    public static Decision Add(DirectoryState s, Decision decision)
    {
        if (decision.Events.IsEmpty)
            return decision;

        var touched = decision.Events.SelectMany(e => e.TouchedIn(s).Names).Distinct().ToList();
        var before = touched.Select(name => FindLink(s, name)).OfType<FileRecord>().ToList();
        var coming = decision.Events.OfType<MoveFinished>().Select(moved => (moved.Entry as FileEntry)?.File);
        var files = touched
            .Where(name => EntryRoles.OfName(name) == EntryRole.HardLinkTarget)
            .Concat(before.Concat(coming).Where(link => link is { IsHardLink: true }).Select(link => link!.Link))
            .Distinct()
            .ToList();
        if (files.Count == 0)
            return decision;

        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        var stamp = decision.Events[0].Stamp;
        var leaving = decision
            .Events.OfType<EntryMoved>()
            .Select(e => FindLink(s, e.Name))
            .OfType<FileRecord>()
            .ToList();
        var staying = touched
            .Select(name => (Name: name, Link: FindLink(after, name)))
            .Where(one => one.Link is not null)
            .ToList();
        var kept = leaving.Select(link => link.Id).Concat(staying.Select(one => one.Link!.Id));
        var lost = before.ExceptBy(kept, link => link.Id).ToList();

        // Each file gets only its own links, and the lists are copied once, so the cost is linear in a batch.
        var namesOf = staying.ToLookup(one => one.Link!.Link, one => one.Name);
        var leavingOf = leaving.ToLookup(link => link.Link, link => link.Id);
        var lostOf = lost.ToLookup(link => link.Link, link => link.Id);
        var events = decision.Events.ToBuilder();
        var effects = decision.Effects.ToBuilder();
        foreach (var shared in files.Select(hidden => FindShared(after, hidden)).OfType<FileEntry>())
        {
            var name = shared.Name;
            var own = Recount(after, decision.Reply, stamp, shared, namesOf[name], leavingOf[name], lostOf[name]);
            events.AddRange(own.Events);
            effects.AddRange(own.Effects);
            decision = decision with { Reply = own.Reply };
        }

        foreach (var link in lost.Where(link => (FindShared(s, link.Link) ?? FindShared(after, link.Link)) is null))
        {
            var notice = new Handover(after.Handed + 1, stamp.Op, default, link.Link, link, VersionRules.All, null);
            after = after.WithOutboxEntry(notice);
            events.Add(new LinkLost(stamp, notice));
            effects.Add(HandoverRules.Order(after, notice));
            decision = decision with { Until = decision.Until ?? notice.Number };
        }

        return decision with
        {
            Events = events.ToImmutable(),
            Effects = effects.ToImmutable(),
        };
    }

    public static Decision Claim(DirectoryState s, ClaimName c, Facts facts) =>
        FindLink(s, c.Name) is { } link && FindShared(s, link.Link) is { } shared
            ? Recount(s, c.Done(), c.StampAt(facts), shared, [c.Name], [], [])
            : c.Refuse(Errno.NoEntry, $"'{c.Name}' is not a hard link to a file in the same directory");

    public static Decision Forget(DirectoryState s, ForgetLink c, Facts facts) =>
        FindShared(s, c.Name) is { } shared
            ? Recount(s, c.Done(), c.StampAt(facts), shared, [], [], [c.Link])
            : Decision.Answer(new Unknown(c.Directory, c.Call.Op));

    public static DirectoryState Apply(DirectoryState s, NamesCounted x)
    {
        if (s.Entries.Find(x.Name) is not FileEntry entry)
            return s;
        var file = entry.File.ChangedAt(x.Stamp.At);
        return x switch
        {
            { Here: [], Away: [] } => s.WithoutEntry(x.Name),
            { Here: [var last], Away: [] } => FindLink(s, last)?.Link == x.Name
                ? s.WithFile(x.Name, SharedNames.Without(file)).WithRenamed(new EntryRenamed(x.Stamp, x.Name, last))
                : s,
            _ => s.WithFile(x.Name, new SharedNames(x.Here, x.Away).WriteTo(file)),
        };
    }

    /// <param name="touched">The names that may have become links to the file.</param>
    /// <param name="leaving">The file's links that are moving to other directories.</param>
    private static Decision Recount(
        DirectoryState s,
        object? reply,
        Stamp stamp,
        FileEntry shared,
        IEnumerable<string> touched,
        IEnumerable<FileId> leaving,
        IEnumerable<FileId> lost
    )
    {
        var before = SharedNames.Of(shared.File);
        var links = before
            .Local.Union(touched)
            .Select(name => s.Entries.Find(name))
            .OfType<FileEntry>()
            .Where(entry => entry.File.IsHardLink && entry.File.Link == shared.Name)
            .ToList();
        var here = links.Take(SharedNames.MaxLocal).ToList();
        var away = before
            .Remote.Union(links.Select(link => link.File.Id))
            .Union(leaving)
            .Except(here.Select(link => link.File.Id))
            .Except(lost);
        var names = new SharedNames([.. here.Select(link => link.Name)], [.. away]);
        var copies = names.Count > 1 ? here.SelectMany(link => CopyAccessControl(stamp, link, shared.File)) : [];
        var decision = new Decision([.. copies], reply, []);
        if (names.IsSameAs(before))
            return decision;

        if (names.Count == 0)
            decision = DeletionRules.OrdersFor(s.Self!.Id, shared.File).Aggregate(decision, (d, order) => d.And(order));
        if (names.IsStranded && decision.Reply is Done done)
            decision = decision with { Reply = done with { Stranded = shared.Name } };
        return decision.And(new NamesCounted(stamp, shared.Name, names.Local, names.Remote));
    }

    /// <summary>Copies a file's owner, ACLs and locks to its link, on which removals are authorized.</summary>
    private static IEnumerable<IEvent> CopyAccessControl(Stamp stamp, FileEntry link, FileRecord file)
    {
        if (link.File.Owner != file.Owner)
            yield return new OwnerChanged(stamp, link.Name, file.Owner);

        var differing = AclKeys
            .Union(file.Attributes.Keys.Concat(link.File.Attributes.Keys).Where(WriteLock.IsKey))
            .Where(key => link.File.Attributes.GetValueOrDefault(key) != file.Attributes.GetValueOrDefault(key))
            .ToList();
        if (differing.Count == 0)
            yield break;

        var set = file.Attributes.RemoveRange(file.Attributes.Keys.Except(differing));
        yield return new AttributesChanged(stamp, link.Name, set, [.. differing.Except(set.Keys)]);
    }
}
