using Akka.Actor;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Asks this node to notify the tape system that a tape copy is no longer referenced. It is resent until the reply is
/// <see cref="Done"/>.
/// </summary>
/// <param name="Name">The file's last name in <paramref name="Directory"/>.</param>
internal sealed record TapeNotice(OpId Op, DirectoryRecord Directory, string Name, FileRecord File)
    : Effect,
        INoSerializationVerificationNeeded
{
    /// <summary>The name of the actor that receives the notices.</summary>
    public const string Relay = "tape-notices";
}

/// <summary>Records that a tape copy is no longer needed. The notice stays in the outbox until delivered.</summary>
[Message("dir.e.tape-copy-dropped")]
internal sealed partial record TapeCopyDropped(Stamp Stamp, [Field(2)] Handover Notice) : IRepeatableEvent
{
    DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOutboxEntry(Notice);

    Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
}

/// <summary>
/// Finds the tape copies that a decision orphans, for any command. The notice is stored with the change, so the tape
/// system is notified only afterwards, and even after a crash.
/// </summary>
internal static class TapeNotices
{
    /// <summary>Checks whether an outbox item is a tape notice, which has no target directory.</summary>
    public static bool IsNotice(Handover handover) => handover.To == default && !handover.File.IsHardLink;

    /// <summary>Adds tape notices to a decision. Only a removal waits for their delivery.</summary>
    public static Decision Add(DirectoryState s, object message, Decision decision)
    {
        if (decision.Events.IsEmpty || message is RemoveFile { SkipsWorkflows: true })
            return decision;

        var names = decision.Events.SelectMany(e => e.TouchedIn(s).Names).Distinct().ToList();
        var adopted = decision.Events.OfType<FileAdopted>().Select(e => new FileEntry(e.Name, e.File));
        var archived = FilesOf(s, names).Concat(adopted).Where(entry => entry.File.TapeVersion() is not null).ToList();
        if (archived.Count == 0)
            return decision;

        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        var staying = FilesOf(after, names).Select(entry => entry.File).ToList();
        var leaving = after
            .Outbox.Values.Where(handover => handover.Number > s.Handed)
            .Select(handover => handover.File)
            .Concat(FilesOf(s, decision.Events.OfType<EntryMoved>().Select(e => e.Name)).Select(entry => entry.File));
        var stamp = decision.Events[0].Stamp;
        foreach (var entry in archived.ExceptBy(leaving.Select(file => file.Id), entry => entry.File.Id).ToList())
        {
            if (staying.Find(file => file.Id == entry.File.Id) is { } now && !IsArchivedAgain(entry.File, now))
                continue;

            var file = entry.File.WithoutCopies();
            var notice = new Handover(after.Handed + 1, stamp.Op, default, entry.Name, file, VersionRules.All, null);
            after = after.WithOutboxEntry(notice);
            decision = decision.And(new TapeCopyDropped(stamp, notice)).And(HandoverRules.Order(after, notice));
            if (message is RemoveFile)
                decision = decision with { Until = decision.Until ?? notice.Number };
        }

        return decision;
    }

    /// <summary>Checks whether a modified file's new contents are on tape, making the old copy obsolete.</summary>
    private static bool IsArchivedAgain(FileRecord before, FileRecord now) =>
        now.IsOnTape() && now.TapeVersion() != before.TapeVersion();

    private static IEnumerable<FileEntry> FilesOf(DirectoryState s, IEnumerable<string> names) =>
        names.Select(name => s.Entries.Find(name)).OfType<FileEntry>();
}
