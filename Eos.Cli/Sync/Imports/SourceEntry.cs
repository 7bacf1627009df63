using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>The stored record of an entry of CERN's EOS, as <c>fileinfo</c> reports it.</summary>
internal sealed partial record SourceEntry(SyncEntry Entry, ulong Id, string Path)
{
    /// <summary>The number of entries in a directory.</summary>
    public long Count { get; private init; }

    /// <summary>The names in a directory. Only the JSON format has them.</summary>
    public IReadOnlyList<string> Names { get; private init; } = [];

    /// <summary>The address of the file behind a hard link, such as <c>inode:7</c>; otherwise null.</summary>
    public string? LinkedFile { get; private init; }

    /// <summary>The address by which commands find the entry without its path.</summary>
    public string Address => $"{(Entry.IsDirectory ? "pid" : "fid")}:{Id}";

    [GeneratedRegex(
        @"\A(?: size=(?<size>\d+)(?: status=(?<status>\S+))?(?: target=(?<target>.*?))?"
            + @"| treesize=.*? container=(?<count>\d+) files=(?<count>\d+))"
            + @" mtime=(?<seconds>\d+)\.(?<nanoseconds>\d+) ctime=\S+(?: \w+=\S+)*?"
            + @" mode=(?<mode>[0-7]+) uid=(?<uid>\d+) gid=(?<gid>\d+) fxid=\S+ fid=(?<id>\d+)",
        RegexOptions.Singleline
    )]
    private static partial Regex Fields { get; }

    [GeneratedRegex(@"\Akeylength\.file=(\d{1,6}) file=")]
    private static partial Regex PathLength { get; }

    /// <summary>Parses the output of <c>fileinfo --json</c>.</summary>
    public static SourceEntry ParseJson(string text)
    {
        using var document = JsonDocument.Parse(text);
        var json = document.RootElement;
        if (Find("uid") is null)
            throw new EosException(
                $"{Find("retc") ?? Find("errc")}" == $"{(int)Errno.NoEntry}" ? Errno.NoEntry : Errno.InputOutput,
                $"{Find("errormsg") ?? Find("errmsg")}".Trim()
            );

        var attributes = NoOptions.SetItems(
            Find("xattr")?.EnumerateObject().Select(one => KeyValuePair.Create(one.Name, $"{one.Value}")) ?? []
        );
        var inode = attributes.GetValueOrDefault("sys.eos.mdino");
        var target = inode is null ? Find("target")?.GetString() : null;
        var kind = KindOf(Find("treesize") is not null, target);
        var entry = new SyncEntry(
            $"{Find("name")}",
            kind,
            kind == LocalKind.File ? Number("size") : 0,
            TimeOf(Number("mtime"), Number("mtime_ns")),
            (uint)Number("mode") & Modes.PermissionsAndSticky,
            new((uint)Number("uid"), (uint)Number("gid"))
        )
        {
            Target = target ?? "",
            Attributes = attributes,
            Checksum = XRootDLibrary.ParseChecksum($"{Find("checksumtype")}", $"{Find("checksumvalue")}"),
        };
        return new(entry, Number("id"), $"{Find("path")}")
        {
            Count = (long)(Number("nfiles") + Number("nndirectories") + Number("ndirectories")),
            Names = Find("children") is { } children
                ? [.. children.EnumerateArray().Select(NameOf).OfType<string>()]
                : [],
            LinkedFile = AddressOf(inode, target),
        };

        JsonElement? Find(string key) =>
            json.TryGetProperty(key, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

        ulong Number(string key) => Find(key)?.GetUInt64() ?? 0;
    }

    /// <summary>Parses the output of <c>fileinfo -m</c>, except for the attributes, which it does not quote.</summary>
    public static SourceEntry ParseLine(string text)
    {
        var head = PathLength.Match(text);
        var length = int.Parse(head.Groups[1].Value, CultureInfo.InvariantCulture);
        var bytes = Encoding.UTF8.GetBytes(text[head.Length..]);
        var path = Encoding.UTF8.GetString(bytes, 0, length);
        var fields = Fields.Match(Encoding.UTF8.GetString(bytes.AsSpan(length))).Groups;
        var inode = fields["status"].Value == "hardlink" ? fields["target"].Value.Trim() : null;
        var target = inode is null && fields["target"].Success ? fields["target"].Value : null;
        var kind = KindOf(fields["count"].Success, target);
        var entry = new SyncEntry(
            RemotePath.Name(path.TrimEnd('/')),
            kind,
            kind == LocalKind.File ? Number(fields["size"]) : 0,
            TimeOf(Number(fields["seconds"]), Number(fields["nanoseconds"])),
            Convert.ToUInt32(fields["mode"].Value, 8) & Modes.PermissionsAndSticky,
            new((uint)Number(fields["uid"]), (uint)Number(fields["gid"]))
        )
        {
            Target = target ?? "",
        };
        return new(entry, Number(fields["id"]), path)
        {
            Count = fields["count"].Captures.Sum(count => (long)Number(count)),
            LinkedFile = AddressOf(inode, target),
        };

        static ulong Number(Capture field) => ulong.Parse(field.Value, CultureInfo.InvariantCulture);
    }

    private static LocalKind KindOf(bool isDirectory, string? target) =>
        isDirectory ? LocalKind.Directory
        : target is null ? LocalKind.File
        : LocalKind.Link;

    /// <summary>A time before 1970 arrives as a large unsigned number.</summary>
    private static Instant TimeOf(ulong seconds, ulong nanoseconds)
    {
        var signed = (long)seconds;
        return new(checked((signed * 1_000_000_000) + (long)nanoseconds));
    }

    /// <summary>Eos itself presents a hard link as a symbolic link to a name that ends with the file's id.</summary>
    private static string? AddressOf(string? inode, string? target) =>
        inode is not null ? $"inode:{ulong.Parse(inode, CultureInfo.InvariantCulture)}"
        : target is not null && EntryRoles.OfName(target.Split('/')[^1]) == EntryRole.HardLinkTarget
            ? $"fxid:{Convert.ToUInt64(target.Split('.')[^1], 16):x}"
        : null;

    /// <summary>Returns null for an entry that has vanished or whose name is not text.</summary>
    private static string? NameOf(JsonElement child)
    {
        try
        {
            return child.TryGetProperty("name", out var name) ? name.GetString() : null;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }
}
