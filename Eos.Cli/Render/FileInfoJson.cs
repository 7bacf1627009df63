using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Render;

/// <summary>Formats <c>fileinfo -j</c> output as one JSON object with the keys of CERN's EOS.</summary>
internal static class FileInfoJson
{
    public static string Write(FileInformation info, IReadOnlyList<ReplicaState>? seen = null) =>
        Pairs.JsonText(json =>
        {
            var file = info.File;
            var content = info.File.Content;
            json.WriteStartObject();
            Common(
                json,
                info.Path,
                file.Id.Value,
                EntryText.Inode(EntryKind.File, file.Id.Value),
                info.Parent,
                file.Owner,
                file.Mode,
                file.Times
            );
            json.WriteNumber("size", content.Size);
            json.WriteString("status", FileFields.Status(info));
            json.WriteString("etag", FileFields.Etag(file));
            Time(json, "atime", file.Accessed);
            if (file.IsLink)
                json.WriteString("target", file.Link);
            json.WriteBoolean("detached", info.IsDetached);
            json.WriteString("checksumtype", content.Checksum.Type.Name());
            json.WriteString("checksumvalue", content.Checksum.Hex);
            json.WriteString("layout", content.Layout.TypeName);
            json.WriteString("layoutid", content.Layout.ToString());
            json.WriteNumber("nstripes", content.Layout.Stripes);
            json.WriteStartArray("locations");
            foreach (var fs in content.Locations)
                Location(json, info, fs, seen ?? []);
            json.WriteEndArray();
            if (!info.Unlinked.IsEmpty)
            {
                json.WriteStartArray("fsdel");
                foreach (var fs in info.Unlinked)
                    json.WriteNumberValue(fs.Value);
                json.WriteEndArray();
            }
            Attributes(json, file.Attributes);
            json.WriteEndObject();
        });

    /// <param name="children">The entries of the directory, or null to omit them.</param>
    public static string Write(DirectoryInformation info, IReadOnlyList<Entry>? children) =>
        Pairs.JsonText(json =>
        {
            var directory = info.Directory;
            json.WriteStartObject();
            Common(
                json,
                info.Path,
                directory.Id.Value,
                directory.Id.Value,
                directory.Parent,
                directory.Owner,
                directory.Mode,
                directory.Times
            );
            json.WriteNumber("nfiles", info.Files);
            json.WriteNumber("ndirectories", info.Directories);
            json.WriteNumber("treesize", info.Tree.Bytes);
            json.WriteNumber("treefiles", info.Tree.Files);
            json.WriteNumber("treecontainers", info.Tree.Directories);
            Time(json, "tmtime", info.Tree.Modified);
            json.WriteBoolean("detached", false);
            Attributes(json, directory.Attributes);
            if (children is not null)
            {
                json.WriteStartArray("children");
                foreach (var child in children)
                    Child(json, info, child);
                json.WriteEndArray();
            }
            json.WriteEndObject();
        });

    private static void Child(Utf8JsonWriter json, DirectoryInformation parent, Entry child)
    {
        var (mode, owner, times, _) = child.Attributes;
        json.WriteStartObject();
        Common(
            json,
            RemotePath.Join(parent.Path, child.Name),
            child.Id,
            EntryText.Inode(child),
            parent.Directory.Id,
            owner,
            mode,
            times
        );
        json.WriteNumber(child.Kind == EntryKind.Directory ? "treesize" : "size", child.Size);
        if (child.Kind == EntryKind.Link)
            json.WriteString("target", child.Target);
        if (child.Kind == EntryKind.File)
        {
            json.WriteString("checksumtype", child.Checksum.Type.Name());
            json.WriteString("checksumvalue", child.Checksum.Hex);
        }
        json.WriteEndObject();
    }

    private static void Location(Utf8JsonWriter json, FileInformation info, FsId fs, IReadOnlyList<ReplicaState> seen)
    {
        json.WriteStartObject();
        json.WriteNumber("fsid", fs.Value);
        if (FileFields.View(info, fs) is { } view)
        {
            json.WriteString("host", view.Report.Identity.Host);
            json.WriteString("schedgroup", view.Report.Identity.Group);
            json.WriteString("mountpoint", view.Report.Identity.Path);
            json.WriteString("fstpath", FileFields.PhysicalPath(view, info.File.Id, seen));
            json.WriteString("configstatus", FsStatusNames.NameOf(view.Report.Status));
            json.WriteString("active", FsStatusNames.NameOf(view.Active));
        }
        json.WriteEndObject();
    }

    private static void Common(
        Utf8JsonWriter json,
        string path,
        ulong id,
        ulong inode,
        DirectoryId parent,
        Owner owner,
        uint mode,
        Times times
    )
    {
        json.WriteString("name", RemotePath.Name(path));
        json.WriteString("path", path);
        json.WriteNumber("id", id);
        json.WriteString("fxid", id.ToString("x8", CultureInfo.InvariantCulture));
        json.WriteNumber("inode", inode);
        json.WriteNumber("pid", parent.Value);
        json.WriteNumber("uid", owner.Uid);
        json.WriteNumber("gid", owner.Gid);
        json.WriteNumber("mode", mode);
        Time(json, "mtime", times.Modified);
        Time(json, "ctime", times.Changed);
        Time(json, "btime", times.Born);
    }

    private static void Time(Utf8JsonWriter json, string key, Instant time)
    {
        json.WriteNumber(key, time.Seconds);
        json.WriteNumber(key + "_ns", time.NanosecondOfSecond);
    }

    private static void Attributes(Utf8JsonWriter json, ImmutableSortedDictionary<string, string> attributes)
    {
        json.WriteStartObject("xattr");
        foreach (var (key, value) in attributes)
            json.WriteString(key, value);
        json.WriteEndObject();
    }
}
