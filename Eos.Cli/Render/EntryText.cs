using System.Globalization;
using System.Text;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Render;

/// <summary>The options that select what <c>ls</c> shows for each entry.</summary>
internal sealed record ListingStyle(
    bool Long,
    bool Inode,
    bool Checksum,
    bool NumericIds,
    bool HumanSizes,
    bool Classify
)
{
    /// <summary>Whether the number of copies on disk and on tape is shown.</summary>
    public bool Copies { get; init; }

    /// <summary>Whether the listing shows more than the name.</summary>
    public bool IsDetailed => Long || Checksum || Copies;
}

/// <summary>Formats directory entries for <c>ls</c>.</summary>
internal static class EntryText
{
    private const long SixMonths = 182 * 24 * 3600L;

    /// <summary>
    /// Formats an entry without a line break. <paramref name="now"/> determines whether the time or the year is shown.
    /// </summary>
    public static string Line(Entry entry, ListingStyle style, Names names, Instant now, TimeZoneInfo zone)
    {
        var line = new StringBuilder();
        if (style.Inode)
            line.Append(Inode(entry).ToString(CultureInfo.InvariantCulture).PadRight(16)).Append(' ');
        if (style.Checksum)
            line.Append(entry.Checksum.Hex.PadRight(34)).Append(' ');
        if (style.Copies)
            line.Append(FileFields.Redundancy(entry.Layout, (int)entry.Replicas, entry.IsOnTape).PadRight(9))
                .Append(' ');
        if (style.IsDetailed)
        {
            var owner = entry.Attributes.Owner;
            line.Append(Mode(entry.Kind, entry.Attributes with { Mode = entry.ShownMode }))
                .Append(' ')
                .Append(Number(entry.Replicas + (entry.IsOnTape ? 1u : 0)).PadLeft(3))
                .Append(' ')
                .Append((style.NumericIds ? Number(owner.Uid) : names.User(owner.Uid)).PadRight(8))
                .Append(' ')
                .Append((style.NumericIds ? Number(owner.Gid) : names.Group(owner.Gid)).PadRight(8))
                .Append(' ')
                .Append(
                    (
                        style.HumanSizes ? HumanSize.Format((long)entry.Size, separator: " ") : Number(entry.Size)
                    ).PadLeft(12)
                )
                .Append(' ')
                .Append(Date(entry.Attributes.Times.Modified, now, zone))
                .Append(' ');
        }
        line.Append(PlainText.Name(entry.Name));
        if (style.IsDetailed && entry.Kind == EntryKind.Link)
            line.Append(" -> ").Append(PlainText.Name(entry.Target));
        if (style.Classify && entry.Kind == EntryKind.Directory)
            line.Append('/');
        return line.ToString();
    }

    /// <summary>
    /// Formats a mode, such as <c>drwxr-sr-x</c>. If the entry has extended attributes, the last character is <c>+</c>,
    /// or <c>T</c> if the sticky bit is also set.
    /// </summary>
    public static string Mode(EntryKind kind, EntryAttributes attributes)
    {
        var mode = attributes.Mode;
        Span<char> text = stackalloc char[10];
        text[0] = kind switch
        {
            EntryKind.Directory => 'd',
            EntryKind.Link => 'l',
            _ => '-',
        };
        for (var i = 0; i < 9; i++)
            text[i + 1] = (mode & (Modes.OwnerRead >> i)) != 0 ? "rwx"[i % 3] : '-';
        if ((mode & Modes.SetUserId) != 0)
            text[3] = text[3] == 'x' ? 's' : 'S';
        if ((mode & Modes.SetGroupId) != 0)
            text[6] = text[6] == 'x' ? 's' : 'S';
        var sticky = (mode & Modes.Sticky) != 0;
        if (sticky)
            text[9] = attributes.Extended ? 'T' : 't';
        else if (attributes.Extended)
            text[9] = '+';
        return new string(text);
    }

    /// <summary>Returns the inode number as in EOS: a directory's id, or a file's id shifted by 28 bits.</summary>
    public static ulong Inode(Entry entry) => Inode(entry.Kind, entry.Id);

    /// <inheritdoc cref="Inode(Entry)"/>
    public static ulong Inode(EntryKind kind, ulong id) => kind == EntryKind.File ? new FileId(id).Inode : id;

    /// <summary>Formats a time as "Nov 21 04:40", or "Nov 21 2025" if over six months old or in the future.</summary>
    public static string Date(Instant time, Instant now, TimeZoneInfo zone)
    {
        var age = now.Seconds - time.Seconds;
        var local = TimeZoneInfo.ConvertTime(time.ToDateTimeOffset(), zone);
        return local.ToString(
            age is >= -60 and < SixMonths ? "MMM dd HH:mm" : "MMM dd  yyyy",
            CultureInfo.InvariantCulture
        );
    }

    /// <summary>Returns the machine-readable record of an entry.</summary>
    public static Pairs Record(Entry entry) =>
        new Pairs()
            .Add("name", entry.Name)
            .Add(
                "type",
                entry.Kind switch
                {
                    EntryKind.Directory => "directory",
                    EntryKind.Link => "symlink",
                    _ => "file",
                }
            )
            .Add("id", entry.Id)
            .Add("size", entry.Size)
            .Add("mode", OctalMode(entry.Kind, entry.ShownMode))
            .Add("uid", entry.Attributes.Owner.Uid)
            .Add("gid", entry.Attributes.Owner.Gid)
            .Add("nrep", entry.Replicas)
            .Add("xstype", entry.Checksum.Type.Name())
            .Add("xs", entry.Checksum.Hex)
            .Add("mtime", entry.Attributes.Times.Modified.ToString())
            .Add("ctime", entry.Attributes.Times.Changed.ToString());

    /// <summary>Formats the file type and permissions in octal as in stat(2), such as 40755 or 100644.</summary>
    public static string OctalMode(EntryKind kind, uint mode) =>
        kind switch
        {
            EntryKind.Directory => "4",
            EntryKind.Link => "12",
            _ => "10",
        } + Modes.Format(mode);

    private static string Number(ulong value) => value.ToString(CultureInfo.InvariantCulture);
}
