using System.Globalization;
using System.Text;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Render;

/// <summary>Formats the <c>fileinfo</c> output of a file, as readable text or as <c>key=value</c> pairs.</summary>
internal static class FileInfoText
{
    private static readonly Column[] ReplicaColumns =
    [
        new("no.", true),
        new("fs-id", true),
        new("host"),
        new("schedgroup"),
        new("path"),
        new("boot"),
        new("configstatus"),
        new("drain"),
        new("active"),
        new("geotag"),
    ];

    /// <param name="seen">The replica states reported by the servers, or null to omit physical paths.</param>
    public static string Human(
        FileInformation info,
        IReadOnlyList<ReplicaState>? seen,
        bool proxy,
        TimeZoneInfo zone,
        Names names
    )
    {
        var file = info.File;
        var content = info.File.Content;
        var text = new StringBuilder();
        void Line(string line) => text.Append(line).Append('\n');
        Line(
            $"  File: '{info.Path}'  Flags: {Modes.Format(file.Mode)}  Clock: "
                + $"{FileFields.Clock(file.Times.Changed):x}"
        );
        Line($"  Size: {content.Size}");
        Line($"Status: {FileFields.Status(info)}");
        Line($"Modify: {FileFields.Date(file.Times.Modified, zone)} Timestamp: {file.Times.Modified}");
        Line($"Change: {FileFields.Date(file.Times.Changed, zone)} Timestamp: {file.Times.Changed}");
        Line($"Access: {FileFields.Date(file.Accessed, zone)} Timestamp: {file.Accessed}");
        Line($" Birth: {FileFields.Date(file.Times.Born, zone)} Timestamp: {file.Times.Born}");
        Line(
            $"  CUid: {file.Owner.Uid} CGid: {file.Owner.Gid} Fxid: {file.Id} Fid: {file.Id.Value} Pid: "
                + $"{info.Parent.Value} Pxid: {info.Parent.Value:x8}"
        );
        text.Append(names.OwnerLine(file.Owner));
        Line($"XStype: {content.Checksum.Type.Name()}    XS: {content.Checksum.Hex}    ETAGs: {FileFields.Etag(file)}");
        Line(
            $"Layout: {content.Layout.TypeName} Stripes: {content.Layout.Stripes} Blocksize: "
                + $"{FileFields.BlockSize(content.Layout)} LayoutId: {content.Layout} Redundancy: "
                + $"{FileFields.Redundancy(info)}"
        );
        Line($"  #Rep: {content.Locations.Length}");
        text.Append(
            Table.Draw(
                [
                    .. ReplicaColumns,
                    .. seen is not null ? [new Column("physical location")] : Array.Empty<Column>(),
                    .. proxy ? [new Column("proxygroup")] : Array.Empty<Column>(),
                ],
                [.. content.Locations.Select((fs, i) => Replica(i, fs, info, seen, proxy))]
            )
        );
        if (content.ActiveFill is { } fill)
            Line($"(being copied) $ {fill.Target}");
        foreach (var fs in content.Holders.Except(content.Locations).Where(fs => fs != content.ActiveFill?.Target))
            Line($"(outdated, kept until the copy is complete) $ {fs}");
        foreach (var fs in info.Unlinked)
            Line($"(undeleted) $ {fs}");
        return text.Append("*******\n").ToString();
    }

    public static string Monitoring(FileInformation info, IReadOnlyList<ReplicaState>? seen)
    {
        var file = info.File;
        var content = info.File.Content;
        var pairs = new Pairs()
            .Add("keylength.file", Encoding.UTF8.GetByteCount(info.Path))
            .Add("file", info.Path)
            .Add("size", content.Size)
            .Add("status", FileFields.Status(info));
        if (file.IsLink)
            pairs.Add("target", file.Link);
        pairs
            .Add("mtime", file.Times.Modified.ToString())
            .Add("ctime", file.Times.Changed.ToString())
            .Add("btime", file.Times.Born.ToString())
            .Add("atime", file.Accessed.ToString())
            .Add("clock", FileFields.Clock(file.Times.Changed))
            .Add("mode", Modes.Format(file.Mode))
            .Add("uid", file.Owner.Uid)
            .Add("gid", file.Owner.Gid)
            .Add("fxid", file.Id.ToString())
            .Add("fid", file.Id.Value)
            .Add("ino", EntryText.Inode(EntryKind.File, file.Id.Value))
            .Add("pid", info.Parent.Value)
            .Add("pxid", info.Parent.Value.ToString("x8", CultureInfo.InvariantCulture))
            .Add("xstype", content.Checksum.Type.Name())
            .Add("xs", content.Checksum.Hex is { Length: > 0 } hex ? hex : "0")
            .AddToken("etag", FileFields.Etag(file))
            .Add("detached", info.IsDetached ? 1 : 0)
            .Add("layout", content.Layout.TypeName)
            .Add("nstripes", content.Layout.Stripes)
            .Add("lid", content.Layout.ToString())
            .Add("nrep", content.Locations.Length)
            .Add("cachefsid", 0);
        foreach (var (key, value) in file.Attributes)
            pairs.Add("xattrn", key).Add("xattrv", value);
        foreach (var fs in content.Locations)
        {
            pairs.Add("fsid", fs.Value);
            if (seen is not null && FileFields.View(info, fs) is { } view)
                pairs.Add("fullpath", FileFields.PhysicalPath(view, file.Id, seen));
        }
        foreach (var fs in info.Unlinked)
            pairs.Add("fsdel", fs.Value);
        return pairs.Line();
    }

    private static string[] Replica(
        int index,
        FsId fs,
        FileInformation info,
        IReadOnlyList<ReplicaState>? seen,
        bool proxy
    )
    {
        var view = FileFields.View(info, fs);
        string[] cells =
        [
            index.ToString(CultureInfo.InvariantCulture),
            fs.ToString(),
            .. view is null
                ? new[] { "unknown", "", "", "", "", "", "", "" }
                :
                [
                    view.Report.Identity.Host,
                    view.Report.Identity.Group,
                    view.Report.Identity.Path,
                    FsStatusNames.NameOf(view.Report.Health.Boot),
                    FsStatusNames.NameOf(view.Report.Status),
                    "nodrain",
                    FsStatusNames.NameOf(view.Active),
                    view.Report.Identity.Geotag,
                ],
        ];
        if (seen is not null)
            cells = [.. cells, view is null ? "" : FileFields.PhysicalPath(view, info.File.Id, seen)];
        return proxy ? [.. cells, view?.Configured["proxygroup"] ?? ""] : cells;
    }
}
