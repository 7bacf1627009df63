using System.Globalization;
using System.Text;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Formats the status of a file or directory for XRootD clients.</summary>
internal static class StatText
{
    private const int MayEnter = 1,
        IsDirectory = 2,
        IsOffline = 8,
        MayRead = 16,
        MayWrite = 32,
        HasBackup = 128;

    public static string Of(ServedFile file) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{(long)file.Id.Inode} {file.Length} {MayRead | MayWrite} {file.Modified.Seconds}"
        );

    /// <remarks>The permission flags reflect only the mode. Access rules are checked on actual access.</remarks>
    public static string Of(GatewayProtocol.Entry entry, UserBook users)
    {
        var (_, owner, times, _) = entry.Attributes;
        var isDirectory = entry.Kind == GatewayProtocol.EntryKind.Directory;
        var id = (long)(isDirectory ? entry.Id : new FileId(entry.Id).Inode); // The id is signed in the protocol.
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{id} {entry.Size} {FlagsOf(entry)} {times.Modified.Seconds} {times.Changed.Seconds} "
                + $"{times.Modified.Seconds} {Modes.Format(entry.ShownMode)} {WithoutSpaces(users.User(owner.Uid))} {WithoutSpaces(users.Group(owner.Gid))}"
        );
    }

    /// <summary>Formats the fields of stat(2) as EOS's FUSE clients expect them.</summary>
    public static string FormatInodeStat(GatewayProtocol.Entry entry)
    {
        const int blockSize = 4096,
            sectorSize = 512;
        var (_, owner, times, _) = entry.Attributes;
        var (type, inode) = entry.Kind switch
        {
            GatewayProtocol.EntryKind.Directory => (Modes.DirectoryType, entry.Id),
            GatewayProtocol.EntryKind.Link => (Modes.LinkType, new FileId(entry.Id).Inode),
            _ => (Modes.FileType, new FileId(entry.Id).Inode),
        };
        var sectors = (entry.Size + sectorSize - 1) / sectorSize;
        var (modified, changed) = (times.Modified, times.Changed);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"stat: 0 {inode} {type | (entry.ShownMode & Modes.AllButType)} 1 {owner.Uid} {owner.Gid} 0 {entry.Size} {blockSize} {sectors} "
                + $"{modified.Seconds} {modified.Seconds} {changed.Seconds} "
                + $"{modified.NanosecondOfSecond} {modified.NanosecondOfSecond} {changed.NanosecondOfSecond}\n"
        );
    }

    public static byte FlagsOf(GatewayProtocol.Entry entry)
    {
        var (isDirectory, mode) = (entry.Kind == GatewayProtocol.EntryKind.Directory, entry.Attributes.Mode);
        var flags = isDirectory ? IsDirectory : 0;
        if (entry.IsOnTape)
            flags |= HasBackup | (entry is { Replicas: 0, Size: > 0 } ? IsOffline : 0);
        if (isDirectory && (mode & Modes.AllExecute) != 0)
            flags |= MayEnter;
        if ((mode & Modes.AllRead) != 0)
            flags |= MayRead;
        if ((mode & Modes.AllWrite) != 0)
            flags |= MayWrite;
        return (byte)flags;
    }

    /// <summary>Formats the checksum suffix of a listing entry.</summary>
    public static string FormatChecksum(Checksum sum) =>
        sum.Hex.Length > 0
            ? $" [ {RootChecksumNames.NameOf(sum.Type)}:{sum.Hex} ]"
            : $" [ {RootChecksumNames.NameOf(ChecksumType.Adler32)}:none ]";

    private static string WithoutSpaces(string name) => name.Replace(' ', '_');
}

/// <summary>Builds the response to a directory listing request.</summary>
internal sealed class ListText(bool withStat, bool withChecksums, UserBook users)
{
    /// <summary>The header that indicates to clients that each name is followed by its status.</summary>
    private const string StatHeader = ".\n0 0 0 0\n";

    private readonly StringBuilder _text = new();
    private bool _isEmpty = true;

    public int Length => _text.Length;

    /// <summary>Adds an entry. Names that contain a newline are omitted, since they would parse as two names.</summary>
    public void Add(GatewayProtocol.Entry entry)
    {
        if (entry.Name.Contains('\n', StringComparison.Ordinal))
            return;
        if (_isEmpty && withStat)
            _text.Append(StatHeader);
        else if (!_isEmpty)
            _text.Append('\n');
        _isEmpty = false;
        _text.Append(entry.Name);
        if (withStat)
            _text.Append('\n').Append(StatText.Of(entry, users));
        if (withChecksums)
            _text.Append(StatText.FormatChecksum(entry.Checksum));
    }

    /// <summary>Returns and clears the buffered text.</summary>
    public byte[] Take(bool isLast)
    {
        if (isLast && !_isEmpty)
            _text.Append('\0');
        var bytes = Encoding.UTF8.GetBytes(_text.ToString());
        _text.Clear();
        return bytes;
    }
}
