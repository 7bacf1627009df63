using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Workflows;

/// <summary>The names of workflow events, attributes and queues, as in EOS.</summary>
internal static class WorkflowNames
{
    public const string Prefix = "sys.workflow.",
        Sync = "sync::",
        Default = "default",
        None = "none";

    /// <summary>The event names.</summary>
    public const string Create = "create",
        Open = "open",
        CloseWrite = "closew",
        CloseRead = "closer",
        Delete = "delete",
        Recycle = "recycle",
        Offline = "offline",
        Prepare = "prepare",
        AbortPrepare = "abort_prepare",
        EvictPrepare = "evict_prepare",
        Archived = "archived",
        ArchiveFailed = "archive_failed",
        RetrieveFailed = "retrieve_failed";

    /// <summary>The queue names.</summary>
    public const string Queued = "q",
        Running = "r",
        Retried = "e",
        Failed = "f",
        Gone = "g",
        Done = "d";

    /// <summary>The attributes of a queue entry.</summary>
    public const string Action = "sys.action",
        Caller = "sys.vid",
        Path = "sys.wfe.path",
        Detail = "sys.wfe.detail",
        Version = "sys.wfe.version",
        Retries = "sys.wfe.retry",
        Error = "sys.wfe.errmsg",
        Code = "sys.wfe.retc",
        Log = "sys.wfe.log";

    private const int MaxNameLength = 64;

    public static string Root(string instance) => $"/eos/{instance}/proc/workflow";

    public static string DayOf(Instant at) => at.ToDateTimeOffset().ToString("yyyyMMdd", CultureInfo.InvariantCulture);

    public static string KeyOf(string name, string workflow) => $"{Prefix}{name}.{workflow}";

    /// <summary>Checks whether a directory has a synchronous or queued action for the event.</summary>
    public static bool Has(ImmutableSortedDictionary<string, string> attributes, string name, string workflow) =>
        attributes.ContainsKey(KeyOf(name, workflow)) || attributes.ContainsKey(KeyOf(Sync + name, workflow));

    /// <summary>Checks whether any event of a directory goes to the tape system.</summary>
    public static bool HasTape(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.Any(one => one.Key.StartsWith(Prefix, StringComparison.Ordinal) && WorkflowAction.IsTape(one.Value));

    /// <summary>Validates an event or workflow name, which becomes part of paths and keys.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= MaxNameLength && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');

    /// <summary>Returns the error for an invalid workflow attribute, or null for a valid or unrelated one.</summary>
    public static Refusal? Validate(string key, string value)
    {
        if (!key.StartsWith(Prefix, StringComparison.Ordinal))
            return null;
        var parts = key[Prefix.Length..].Split('.');
        if (parts is [_, _, "retry", "max" or "delay"])
            return Digits.TryParse(value, out uint _)
                ? null
                : new Refusal(Errno.Invalid, $"{key}: '{value}' is not a number");
        if (parts is not [var name, var workflow] || !IsName(name.Replace(Sync, "")) || !IsName(workflow))
            return new Refusal(Errno.Invalid, $"'{key}' does not have the form {Prefix}EVENT.WORKFLOW");
        try
        {
            WorkflowAction.Parse(value);
            return null;
        }
        catch (EosException wrong)
        {
            return new Refusal(wrong.Why, $"{key}: {wrong.Message}");
        }
    }
}

/// <summary>The workflow settings, which are keys of the space <c>default</c>.</summary>
internal sealed record WorkflowSwitches(ImmutableSortedDictionary<string, string> Keys)
{
    public const string Space = "default";

    /// <summary>Whether events are recorded, which is the case if <c>wfe</c> is <c>on</c> or <c>paused</c>.</summary>
    public bool RecordsEvents => Keys.GetValueOrDefault("wfe") is "on" or "paused";

    public bool RunsActions => Keys.GetValueOrDefault("wfe") == "on";

    public TimeSpan Interval => TimeSpan.FromSeconds(Number("wfe.interval", 10));

    /// <summary>The max number of queued actions that run concurrently.</summary>
    public int MaxConcurrent => Number("wfe.ntx", 1);

    /// <summary>How long finished entries are kept.</summary>
    public TimeSpan Retention => TimeSpan.FromSeconds(Number("wfe.keeptime", 604_800));

    private int Number(string key, int defaultValue) =>
        int.TryParse(Keys.GetValueOrDefault(key), CultureInfo.InvariantCulture, out var n) && n > 0 ? n : defaultValue;
}
