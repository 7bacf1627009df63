using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Render;

/// <summary>Formats individual <c>fileinfo</c> fields, so that all commands print them the same way.</summary>
internal static class FileFields
{
    private const ulong FilesPerFolder = 10_000;

    public static string Path(IFinal info) =>
        "path:   " + (info is FileInformation f ? f.Path : ((DirectoryInformation)info).Path);

    public static string Fid(IFinal info) => "fid:    " + Id(info).ToString(CultureInfo.InvariantCulture);

    public static string Fxid(IFinal info) => "fxid:   " + Id(info).ToString("x8", CultureInfo.InvariantCulture);

    public static string Size(IFinal info) =>
        "size:   "
        + (info is FileInformation f ? f.File.Content.Size : ((DirectoryInformation)info).Tree.Bytes).ToString(
            CultureInfo.InvariantCulture
        );

    public static IEnumerable<string> Checksum(IFinal info) =>
        info is FileInformation f
            ? ["xstype: " + f.File.Content.Checksum.Type.Name(), "xs:     " + f.File.Content.Checksum.Hex]
            : [];

    /// <summary>Formats a time in the given zone, as in <c>Sat Nov 21 04:40:30 2026</c>.</summary>
    public static string Date(Instant time, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(time.ToDateTimeOffset(), zone);
        var day = local.Day.ToString(CultureInfo.InvariantCulture).PadLeft(2);
        return local.ToString("ddd MMM ", CultureInfo.InvariantCulture)
            + day
            + local.ToString(" HH:mm:ss yyyy", CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the entity tag in the format of CERN's EOS: the inode number and the checksum.</summary>
    public static string Etag(FileRecord file) =>
        $"\"{EntryText.Inode(EntryKind.File, file.Id.Value).ToString(CultureInfo.InvariantCulture)}:{file.Content.Checksum.Hex}\"";

    /// <summary>
    /// Returns a value that grows with each change. CERN's EOS uses a change counter; Eos uses the change time instead.
    /// </summary>
    public static ulong Clock(Instant changed) => (ulong)Math.Max(0, changed.Nanoseconds);

    /// <summary>Returns the health status of a file and its replicas.</summary>
    public static string Status(FileInformation info)
    {
        var content = info.File.Content;
        var layout = content.Layout;
        return content.Locations.Length switch
        {
            _ when info.IsDetached => "pending_deletion",
            0 when info.File.IsLink => "healthy",
            0 => "locations::uncommitted",
            _ when info.GoodCopies + info.Absent.Length < layout.Needed => "locations::lost",
            _ when info.GoodCopies < layout.Needed => "locations::offline",
            _ when info.GoodCopies < layout.Stripes => "locations::incomplete",
            var places when places > layout.Stripes => "locations::overreplicated",
            _ => "healthy",
        };
    }

    public static string BlockSize(LayoutId layout) =>
        layout.BlockSize >= 1 << 20 ? $"{layout.BlockSize >> 20}M" : $"{layout.BlockSize >> 10}k";

    /// <summary>Formats the redundancy of a file on disk and on tape.</summary>
    public static string Redundancy(FileInformation info) =>
        Redundancy(info.File.Content.Layout, info.GoodCopies, info.File.IsOnTape());

    public static string Redundancy(LayoutId layout, int places, bool isOnTape) =>
        $"d{layout.Redundancy(places)}::t{(isOnTape ? 1 : 0)}";

    public static FsView? View(FileInformation info, FsId fs) => info.Replicas.FirstOrDefault(v => v.Id == fs);

    /// <summary>Returns a replica's path on disk: two hexadecimal levels as in EOS, or PACK@OFFSET.</summary>
    /// <param name="seen">The replica states that the data servers reported.</param>
    public static string PhysicalPath(FsView view, FileId file, IEnumerable<ReplicaState> seen)
    {
        var item = seen.FirstOrDefault(state => state.Fs == view.Id)?.Item;
        var below = item ?? $"{file.Value / FilesPerFolder:x8}/{file.Value:x8}";
        return $"{view.Report.Identity.Path.TrimEnd('/')}/{below}";
    }

    private static ulong Id(IFinal info) =>
        info is FileInformation f ? f.File.Id.Value : ((DirectoryInformation)info).Directory.Id.Value;
}
