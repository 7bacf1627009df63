using System.Globalization;
using System.Text.Json;
using Eos.Gateway;
using Eos.Kernel;
using ZstdSharp;

namespace Eos.Services;

/// <summary>
/// Writes a node's audit files, as JSON lines in Zstandard frames. Each call appends and syncs a whole frame, so a file
/// is readable while it grows and after a crash. Throws the same exceptions as <see cref="File"/>.
/// </summary>
internal sealed class AuditFiles(string folder, TimeSpan rotation)
{
    public const string Folder = "audit";
    private const string Current = "audit.zstd";

    private (string Path, Instant Until)? _file;

    public void Append(IEnumerable<AuditRecord> records, Instant now)
    {
        var lines = new MemoryStream();
        foreach (var record in records)
        {
            using (var json = new Utf8JsonWriter(lines))
                Write(json, record);
            lines.WriteByte((byte)'\n');
        }
        var (path, until) = _file is { } open && now < open.Until ? open : Begin(now);
        _file = null; // If this write fails, start a new file rather than append to a partial frame.
        using var compressor = new Compressor();
        using var file = new FileStream(path, FileMode.Append);
        file.Write(compressor.Wrap(lines.ToArray()));
        file.Flush();
        StableStorage.FlushFile(file.SafeFileHandle, path);
        _file = (path, until);
    }

    private (string Path, Instant Until) Begin(Instant now)
    {
        Directory.CreateDirectory(folder);
        var at = now;
        while (File.Exists(PathAt(at)))
            at += TimeSpan.FromSeconds(1);
        var link = Path.Combine(folder, Current);
        File.Delete(link);
        File.CreateSymbolicLink(link, Path.GetFileName(PathAt(at)));
        return (PathAt(at), now + rotation);
    }

    private string PathAt(Instant at) =>
        Path.Combine(
            folder,
            string.Create(CultureInfo.InvariantCulture, $"audit-{at.ToDateTimeOffset():yyyyMMdd-HHmmss}.zst")
        );

    private static void Write(Utf8JsonWriter json, AuditRecord record)
    {
        json.WriteStartObject();
        json.WriteNumber("timestamp", record.At.Seconds);
        json.WriteString("path", record.Path);
        json.WriteString("operation", record.Operation);
        json.WriteString("client_ip", record.Host);
        json.WriteString("account", record.Account);
        json.WriteNumber("uid", record.Uid);
        json.WriteNumber("gid", record.Gid);
        json.WriteStartObject("auth");
        json.WriteString("mechanism", record.Protocol);
        json.WriteEndObject();
        json.WriteString("trace_id", record.Trace);
        json.WriteString("app", record.App);
        json.WriteString("svc", "mgm");
        if (record.Target.Length > 0)
            json.WriteString("target", record.Target);
        if (!record.After.IsEmpty)
        {
            json.WriteStartObject("after");
            foreach (var (key, value) in record.After)
                json.WriteString(key, value);
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }
}
