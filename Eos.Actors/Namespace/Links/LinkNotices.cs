using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.HardLinkProtocol;

namespace Eos.Namespace;

/// <summary>
/// Reports a change of a file to the other directories that have hard links to it, so that their ETags change too. The
/// notice is stored in the outbox with the change, and so survives a crash.
/// </summary>
internal static class LinkNotices
{
    /// <summary>Adds a notice for each such file that a decision changes. No reply waits for them.</summary>
    public static Decision Add(DirectoryState s, Decision decision, Facts facts)
    {
        if (!facts.NotifiesLinks || decision.Events.IsEmpty)
            return decision;

        var targets = decision
            .Events.SelectMany(e => e.TouchedIn(s).Names)
            .Where(HiddenNames.IsShared)
            .Distinct()
            .Select(name => HardLinkRules.FindShared(s, name))
            .OfType<FileEntry>()
            .Where(target => SharedNames.HasRemoteLinks(target.File))
            .ToList();
        if (targets.Count == 0)
            return decision;

        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        var (stamp, number) = (decision.Events[0].Stamp, after.Handed);
        foreach (var target in targets)
        {
            if (HardLinkRules.FindShared(after, target.Name)?.File is not { } file || LooksSame(target.File, file))
                continue;
            if (SharedNames.Of(file).Remote is not [_, ..] links)
                continue;

            var notice = CreateNotice(++number, target.Name, links);
            decision = decision.And(new LinkNoticeQueued(stamp, notice)).And(HandoverRules.Order(after, notice));
        }

        return decision;
    }

    /// <summary>Stores a notice in place of the file's earlier one, which bounds the outbox.</summary>
    public static DirectoryState Apply(DirectoryState s, Handover notice)
    {
        var earlier = s.Outbox.Values.Where(one => !one.ChangedLinks.IsEmpty && one.Name == notice.Name);
        return (s with { Outbox = s.Outbox.RemoveRange(earlier.Select(one => one.Number)) }).WithOutboxEntry(notice);
    }

    /// <summary>Compares what listings show, so that repairs and further links send no notices.</summary>
    private static bool LooksSame(FileRecord x, FileRecord y) =>
        (x.Id, x.Content.Generation, x.Content.Size, x.Times.Modified, x.Mode, x.Owner)
            == (y.Id, y.Content.Generation, y.Content.Size, y.Times.Modified, y.Mode, y.Owner)
        && SharedNames.Without(x).Attributes.SequenceEqual(SharedNames.Without(y).Attributes);

    /// <summary>The notice has a link without an id as its file, so that no rule takes it for data.</summary>
    private static Handover CreateNotice(ulong number, string hidden, ImmutableArray<FileId> links)
    {
        var empty = new Content(0, Checksum.None, default, []);
        var link = new FileRecord(default, default, default, 0, default, empty, Gateway.GatewayProtocol.NoOptions)
        {
            Link = hidden,
            IsHardLink = true,
        };
        return new(number, default, default, hidden, link, VersionRules.All, null) { ChangedLinks = links };
    }
}
