using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Converts a file to another layout. The data is copied to new locations under the same file id while the old ones
/// serve reads, and the commit switches atomically. A concurrent write cancels the conversion.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ConversionRules
{
    public static Decision Open(DirectoryState s, OpenConversion c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root can change layouts");
        if (s.Entries.Find(c.Name) is not FileEntry entry || !IsSource(entry, c.Plan))
            return c.Refuse(Errno.NoEntry, $"'{c.Name}' no longer exists or was modified");
        if (entry.File.Content.Locations.IsEmpty && !entry.File.IsOffline())
            return c.Refuse(Errno.NoDevice, $"'{c.Name}' has no data to convert");
        if (FillRules.ValidateNoFill(entry.File) is { } filling)
            return c.Refuse(filling);
        // An earlier conversion does not block this one, because its initiator may have crashed.
        if (WriterRules.IsBeingWritten(s, c.Name))
            return c.Refuse(Errno.Busy, $"'{c.Name}' is being written");
        if (DeletionRules.BlockingOrders(s, c.Plan.File, c.Plan.Locations) is { IsEmpty: false } orders)
            return c.Refuse(Errno.Busy, "old replicas of the file are not deleted yet") with { Effects = orders };

        var open = new OpenRecord(
            new OpenId(c.Call.Op),
            c.Name,
            c.Plan.File,
            entry.File.Owner,
            entry.File.Mode,
            c.Plan,
            Fresh: false,
            facts.Now + facts.Settings.OpenExpiry
        );
        return Decision.Accept(new OpenStored(c.StampAt(facts), open), new FileOpened(c.Directory, c.Call.Op, open));
    }

    /// <summary>Switches the file to the new locations once they have stored its data.</summary>
    public static Decision Commit(DirectoryState s, FstProtocol.CommitFile c, OpenRecord open, Facts facts)
    {
        if (FindSource(s, open) is not { } entry)
            return Refuse(Errno.Busy, "the file was removed, renamed or modified during the conversion");
        if (FillRules.ValidateNoFill(entry.File) is { } filling)
            return Refuse(Errno.Busy, filling.Text);
        var content = entry.File.Content;
        var hasNewSum = c.Checksum.Type != content.Checksum.Type && c.Checksum.Type == open.Plan.Layout.Checksum;
        if (content.Size != c.Size || (content.Checksum != c.Checksum && !hasNewSum))
            return Refuse(Errno.Invalid, "the size or checksum of the converted data does not match the file");

        if (c.Locations.Length < open.Plan.Locations.Length)
            return Refuse(Errno.Busy, "not all new locations have stored their data");
        ImmutableArray<FsId> left = [.. content.Locations.Except(c.Locations)];
        return Decision.Accept(
            new FileCommitted(new Stamp(c.Op, 0, facts.Now), c.Open, c.Size, c.Checksum, c.Locations, c.Modified),
            new FstProtocol.Committed(c.Op, c.File),
            [.. left.Select(fs => DeletionRules.Order(fs, c.Directory, c.File))]
        );

        Decision Refuse(Errno why, string text) => Decision.Answer(new FstProtocol.CommitRefused(c.Op, why, text));
    }

    /// <summary>Returns the file being converted, or null if it was removed, renamed or modified.</summary>
    internal static FileEntry? FindSource(DirectoryState s, OpenRecord open) =>
        s.Entries.Find(open.Name) is FileEntry entry && IsSource(entry, open.Plan) ? entry : null;

    private static bool IsSource(FileEntry entry, OpenPlan plan) =>
        entry.File.Id == plan.File && entry.File.Open == plan.Converts;
}
