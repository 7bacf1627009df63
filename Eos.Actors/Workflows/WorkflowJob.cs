using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Traffic;

namespace Eos.Workflows;

/// <summary>The identity of the client that caused an event.</summary>
internal sealed record WorkflowCaller(uint Uid, uint Gid, TransferClient Client)
{
    public static readonly WorkflowCaller Unknown = new(99, 99, new TransferClient("", "", "", ""));

    public string Write() =>
        string.Join(
            '&',
            ((string[])[$"{Uid}", $"{Gid}", Client.Name, Client.Host, Client.Protocol, Client.App]).Select(
                Uri.EscapeDataString
            )
        );

    public static WorkflowCaller Parse(string text) =>
        text.Split('&').Select(Uri.UnescapeDataString).ToArray()
            is [var u, var g, var name, var host, var credentials, var app]
        && uint.TryParse(u, CultureInfo.InvariantCulture, out var uid)
        && uint.TryParse(g, CultureInfo.InvariantCulture, out var gid)
            ? new WorkflowCaller(uid, gid, new TransferClient(name, host, credentials, app))
            : Unknown;
}

/// <summary>A past or imminent event on a file.</summary>
/// <param name="Name">The event name, prefixed with <c>sync::</c> if it runs in the client's request.</param>
/// <param name="Record">Null if the file is not stored yet or was removed.</param>
/// <param name="Attributes">The effective attributes of the file's directory.</param>
internal sealed record WorkflowEvent(
    string Name,
    string Workflow,
    WorkflowCaller Caller,
    string Path,
    FileId File,
    FileRecord? Record,
    DirectoryId Directory,
    ImmutableSortedDictionary<string, string> Attributes
)
{
    /// <summary>The id of a staging request, or the message from the tape system.</summary>
    public string Detail { get; init; } = "";

    /// <summary>The tape version that no file uses any more, or null if the event is about the current file.</summary>
    public string? DroppedVersion { get; init; }

    /// <summary>Returns the user-controlled strings that a program receives.</summary>
    public IEnumerable<string> UserTexts() =>
        Attributes
            .Where(attribute => !attribute.Key.StartsWith(WorkflowNames.Prefix, StringComparison.Ordinal))
            .Concat(Record?.Attributes ?? Attributes.Clear())
            .SelectMany(attribute => (string[])[attribute.Key, attribute.Value])
            .Concat([Path, Detail, Record?.Link ?? "", Caller.Client.Name, Caller.Client.Host, Caller.Client.App]);
}

/// <summary>One run of an action.</summary>
/// <param name="Id">An id shared by all runs for the same event.</param>
internal sealed partial record WorkflowJob(string Id, string Action, WorkflowEvent Event, Instant Now)
{
    private const string Base64 = "base64:";
    private const string Undefined = "UNDEF";

    public string Instance { get; init; } = "";

    /// <summary>The node that runs the action.</summary>
    public string Host { get; init; } = "";

    public UserBook Users { get; init; } = UserBook.Empty;

    /// <summary>The job's queue entry, or empty if the job runs in the client's request.</summary>
    public string Entry { get; init; } = "";

    /// <summary>Replaces each <c>&lt;eos::wfe::NAME&gt;</c> placeholder, without recursive expansion.</summary>
    public string ExpandPlaceholders(string text) =>
        Placeholder().Replace(text, found => ValueOf(found.Groups[1].Value) ?? found.Value);

    /// <summary>Returns the event as JSON, for notifications and the tape system.</summary>
    public string Json()
    {
        var json = new MemoryStream();
        using (var w = new Utf8JsonWriter(json))
        {
            w.WriteStartObject();
            w.WriteString("id", Id);
            foreach (
                var key in "event workflow instance path name fxid checksum checksumtype version detail".Split(' ')
            )
                w.WriteString(key, ValueOf(key));
            foreach (var key in "fid cid size uid gid ruid rgid ctime.s mtime.s".Split(' '))
                w.WriteNumber(
                    key.Split('.')[0],
                    ulong.TryParse(ValueOf(key), CultureInfo.InvariantCulture, out var n) ? n : 0
                );
            WriteAll(
                "xattr",
                (Event.Record?.Attributes ?? Event.Attributes.Clear()).SetItem("notify::event", Event.Name)
            );
            WriteAll("cxattr", Event.Attributes);
            w.WriteEndObject();

            void WriteAll(string name, ImmutableSortedDictionary<string, string> attributes)
            {
                w.WriteStartObject(name);
                foreach (var (key, value) in attributes)
                    w.WriteString(key, value);
                w.WriteEndObject();
            }
        }
        return Encoding.UTF8.GetString(json.ToArray());
    }

    /// <summary>Returns the value of a placeholder, or null if the name is unknown.</summary>
    private string? ValueOf(string name) =>
        name.Split(':', 2) switch
        {
            ["base64", "metadata"] => Encode(Json()),
            ["base64", var plain] => ValueOf(plain) is { } value ? Encode(value) : null,
            ["fxattr", var key] => Attribute(Event.Record?.Attributes, key),
            ["cxattr", var key] => Attribute(Event.Attributes, key),
            _ => EventValue(name) ?? FileValue(name, Event.Record),
        };

    private string? EventValue(string name) =>
        name switch
        {
            "path" => Event.Path,
            "name" => Event.Path[(Event.Path.LastIndexOf('/') + 1)..],
            "fid" => $"{Event.File.Value}",
            "fxid" => $"{Event.File}",
            "cid" => $"{Event.Directory.Value}",
            "ruid" => $"{Event.Caller.Uid}",
            "rgid" => $"{Event.Caller.Gid}",
            "rusername" => Users.User(Event.Caller.Uid),
            "rgroupname" or "sec.grps" => Users.Group(Event.Caller.Gid),
            "host" => Event.Caller.Client.Host,
            "sec.app" => Event.Caller.Client.App,
            "sec.name" => Event.Caller.Client.Name,
            "sec.prot" => Event.Caller.Client.Protocol,
            "instance" => Instance,
            "now" => $"{Now.Seconds}",
            "turl" => $"root://{Host}/{Event.Path}?eos.lfn=fxid:{Event.File}",
            "event" => Event.Name,
            "workflow" => Event.Workflow,
            "queue" => Entry.Length > 0 ? WorkflowNames.Running : "",
            "vpath" => Entry,
            "action" => Action,
            "detail" => Event.Detail,
            "version" => Event.DroppedVersion,
            _ => null,
        };

    private string? FileValue(string name, FileRecord? file)
    {
        Func<FileRecord, string>? read = name.Split('.') switch
        {
            ["link"] => f => f.Link,
            ["uid"] => f => $"{f.Owner.Uid}",
            ["gid"] => f => $"{f.Owner.Gid}",
            ["username"] => f => Users.User(f.Owner.Uid),
            ["groupname"] => f => Users.Group(f.Owner.Gid),
            ["size"] => f => $"{f.Content.Size}",
            ["checksum"] => f => f.Content.Checksum.Hex,
            ["checksumtype"] => f => f.Content.Checksum.Type.Name(),
            ["version"] => TapeCopy.VersionOf,
            ["ctime", .. var part] when TimePart(part) is { } show => f => show(f.Times.Changed),
            ["mtime", .. var part] when TimePart(part) is { } show => f => show(f.Times.Modified),
            _ => null,
        };
        return read is null ? null
            : file is null ? Undefined
            : read(file);

        static Func<Instant, string>? TimePart(string[] part) =>
            part switch
            {
                [] => at => at.ToString(),
                ["s"] => at => $"{at.Seconds}",
                ["ns"] => at => $"{at.NanosecondOfSecond}",
                _ => null,
            };
    }

    private static string Attribute(ImmutableSortedDictionary<string, string>? attributes, string key) =>
        key.StartsWith(Base64, StringComparison.Ordinal)
            ? attributes?.GetValueOrDefault(key[Base64.Length..]) is { } value
                ? Encode(value)
                : Undefined
            : attributes?.GetValueOrDefault(key) ?? Undefined;

    private static string Encode(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    [GeneratedRegex("<eos::wfe::([^<>]+)>")]
    private static partial Regex Placeholder();
}
