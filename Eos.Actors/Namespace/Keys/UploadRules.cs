using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.KeyCommands;
using static Eos.Namespace.UploadCommands;

namespace Eos.Namespace;

/// <summary>
/// Decides on S3 multipart uploads. An upload exists as long as its record does. A part needs the record, and the
/// decision that publishes the object removes it, so an upload ends once and takes no part after that.
/// </summary>
internal static class UploadRules
{
    /// <summary>The max number of unfinished uploads per directory.</summary>
    public const int MaxUploads = 10_000;

    /// <summary>The max number of parts that one decision removes. A further abort removes the next ones.</summary>
    public const int MaxRemovedParts = 100;

    public static readonly Refusal EndedError = new(Errno.NoEntry, "no such upload");

    public static Decision Begin(DirectoryState s, BeginUpload c, Facts facts)
    {
        if (UploadNames.IdOfRecord(c.Name) is null)
            return c.Refuse(Errno.Invalid, $"'{c.Name}' is not the name of an upload");
        if ((KeyRules.ValidateAttributes(c.Attributes) ?? c.Authorize(s, facts, EntryAction.Create)) is { } refusal)
            return c.Refuse(refusal);
        if (s.Entries.Find(c.Name) is not null)
            return c.Refuse(Errno.Exists, "an upload with this id exists");
        if (KeyOrder.Scan(s, UploadNames.Record, "").Skip(MaxUploads - 1).Any())
            return c.Refuse(Errno.TooBig, $"the folder has reached the limit of {MaxUploads} unfinished uploads");

        var mode = PosixCreation.FileMode(s.Self!, c.Name, wanted: null, facts);
        var record = EntryRules.EmptyFile(s, c.Call, c.File, mode, default, facts) with { Attributes = c.Attributes };
        return Decision.Accept(new FileMade(c.StampAt(facts), c.Name, record), c.Done());
    }

    public static UploadPage ReadPage(DirectoryState s, ReadUpload q)
    {
        var record = FindRecord(s, q.Upload)?.File;
        var rows = ImmutableArray.CreateBuilder<PartRow>();
        var weight = 0;
        foreach (var part in q.Limit > 0 ? PartsOf(s, q.Upload, UploadNames.FormatNumber(q.First)) : [])
        {
            if (UploadNames.NumberOf(part.Name) is not { } number)
                continue;
            if (rows.Count == q.Limit || weight > KeyOrder.MaxReplyBytes / 2)
                return new(q.Directory, q.Op, s.Self!, record, rows.ToImmutable(), More: true);
            rows.Add(new(number, part.File.ForListing()));
            weight += KeyOrder.EstimateBytes(new(part.Name, rows[^1].File, IsLatest: true));
        }

        return new(q.Directory, q.Op, s.Self!, record, rows.ToImmutable(), More: false);
    }

    /// <summary>Decides on a change that ends an upload or adds a part. Returns null for any other.</summary>
    public static Decision? Alter(DirectoryState s, AlterKey c, Facts facts) =>
        c.Change switch
        {
            { Action: KeyAction.Publish, Ends.Length: > 0 } => Complete(s, c, facts),
            { Action: KeyAction.Discard, Ends.Length: > 0 } => Abort(s, c, facts),
            { Action: KeyAction.Publish } when UploadNames.IsPart(c.Change.Source) => AddPart(s, c, facts),
            _ => null,
        };

    /// <summary>Returns an error unless the name is that of a part of an unfinished upload.</summary>
    public static Refusal? ValidatePart(DirectoryState s, string name) =>
        UploadNames.NumberOf(name) is not null && FindRecord(s, UploadNames.IdOfPart(name)!) is not null
            ? null
            : EndedError;

    /// <summary>Gives a staged part its number and attributes, replacing an earlier part with that number.</summary>
    private static Decision AddPart(DirectoryState s, AlterKey c, Facts facts)
    {
        if ((ValidatePart(s, c.Name) ?? KeyRules.ValidateAttributes(c.Change.Attributes)) is { } refusal)
            return c.Refuse(refusal);
        if (KeyRules.FindUpload(s, c, facts) is not { } staged || UploadNames.NumberOf(staged.Name) is not null)
            return c.Refuse(Errno.NoEntry, "the part no longer exists");

        var replaced = s.Entries.Find(c.Name);
        if (replaced is ChildEntry)
            return c.Refuse(Errno.IsADirectory, $"'{c.Name}' is a directory");
        if (replaced is not null && c.Authorize(s, facts, EntryAction.Write, replaced) is { } denied)
            return c.Refuse(denied);

        var stamp = c.StampAt(facts);
        return new Decision(
            [
                new AttributesChanged(stamp, staged.Name, c.Change.Attributes, []),
                new EntryRenamed(stamp, staged.Name, c.Name),
            ],
            c.Done(),
            replaced is FileEntry old ? [.. DeletionRules.OrdersFor(c.Directory, old.File)] : []
        );
    }

    /// <summary>Publishes the joined file or the only part as the object, and removes the rest of the upload.</summary>
    private static Decision Complete(DirectoryState s, AlterKey c, Facts facts)
    {
        if (FindRecord(s, c.Change.Ends) is not { } record)
            return c.Refuse(EndedError);
        if (c.Authorize(s, facts, EntryAction.Delete, record) is { } denied)
            return c.Refuse(denied);

        var publishing = UploadNames.IsPart(c.Change.Source) ? PublishPart(s, c, facts) : KeyRules.Alter(s, c, facts);
        return publishing.Reply is Done ? WithRemovals(publishing, EntriesOf(s, c), c, facts) : publishing;
    }

    /// <summary>Publishes a part like a file that was stored just now, from which its age counts.</summary>
    private static Decision PublishPart(DirectoryState s, AlterKey c, Facts facts)
    {
        if (s.Entries.Find(c.Change.Source) is not FileEntry { File: var part } || part.Open != c.Change.SourceOpen)
            return c.Refuse(Errno.Stale, "the part was replaced concurrently");
        if (SizeRules.Against(AttributeRules.Effective(c.Call.Caller, s.Self!), part.Content.Size) is { } wrong)
            return c.Refuse(wrong);

        var file = part with
        {
            Times = Times.At(facts.Now),
            Attributes = ObjectAttributes.AfterOverwrite(part.Attributes),
        };
        var renewed = new FileMade(c.StampAt(facts), c.Change.Source, file);
        var publishing = KeyRules.Alter(s.Apply(renewed), c, facts);
        return publishing.Reply is Done
            ? publishing with
            {
                Events = publishing.Events.Insert(0, renewed),
            }
            : publishing;
    }

    /// <summary>Removes an upload, or the parts that the decision which ended it has left.</summary>
    private static Decision Abort(DirectoryState s, AlterKey c, Facts facts)
    {
        var entries = EntriesOf(s, c);
        if (entries.Count == 0)
            return c.Refuse(EndedError);

        return c.Authorize(s, facts, EntryAction.Delete, entries[0]) is { } denied
            ? c.Refuse(denied)
            : WithRemovals(Decision.Answer(c.Done()), entries, c, facts);
    }

    /// <summary>Returns what the end of an upload removes, with the record first.</summary>
    private static List<FileEntry> EntriesOf(DirectoryState s, AlterKey c)
    {
        var parts = PartsOf(s, c.Change.Ends, "").Where(part => part.Name != c.Change.Source).Take(MaxRemovedParts);
        return FindRecord(s, c.Change.Ends) is { } record ? [record, .. parts] : [.. parts];
    }

    private static Decision WithRemovals(Decision decision, List<FileEntry> entries, AlterKey c, Facts facts) =>
        decision with
        {
            Events = [.. decision.Events, .. entries.Select(entry => new FileRemoved(c.StampAt(facts), entry.Name))],
            Effects =
            [
                .. decision.Effects,
                .. entries.SelectMany(entry => DeletionRules.OrdersFor(c.Directory, entry.File)),
            ],
        };

    private static FileEntry? FindRecord(DirectoryState s, string upload) =>
        UploadNames.IsId(upload) ? s.Entries.Find(UploadNames.RecordOf(upload)) as FileEntry : null;

    private static IEnumerable<FileEntry> PartsOf(DirectoryState s, string upload, string from) =>
        KeyOrder
            .Scan(s, UploadNames.PartsOf(upload), from)
            .Select(one => one.Entry)
            .OfType<FileEntry>()
            .Where(entry => UploadNames.IsPart(entry.Name));
}
