using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Workflows;

/// <summary>The names of events, attributes and queues, as EOS has them.</summary>
internal static class WorkflowNames
{
    public const string Prefix = "sys.workflow.",
        Sync = "sync::",
        Default = "default",
        None = "none";

    /// <summary>Events.</summary>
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

    /// <summary>Queues.</summary>
    public const string Queued = "q",
        Running = "r",
        Retried = "e",
        Failed = "f",
        Gone = "g",
        Done = "d";

    /// <summary>Attributes of the entry of a queue.</summary>
    public const string Action = "sys.action",
        Caller = "sys.vid",
        Path = "sys.wfe.path",
        Detail = "sys.wfe.detail",
        Version = "sys.wfe.version",
        Retries = "sys.wfe.retry",
        Error = "sys.wfe.errmsg",
        Code = "sys.wfe.retc",
        Log = "sys.wfe.log";

    private const int LongestName = 64;

    public static string Root(string instance) => $"/eos/{instance}/proc/workflow";

    public static string DayOf(Instant at) => at.ToDateTimeOffset().ToString("yyyyMMdd", CultureInfo.InvariantCulture);

    public static string KeyOf(string name, string workflow) => $"{Prefix}{name}.{workflow}";

    /// <summary>Whether a directory has an action for the event, run at once or queued.</summary>
    public static bool Has(ImmutableSortedDictionary<string, string> attributes, string name, string workflow) =>
        attributes.ContainsKey(KeyOf(name, workflow)) || attributes.ContainsKey(KeyOf(Sync + name, workflow));

    /// <summary>Of an event or a workflow: they become parts of paths and keys.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= LongestName && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');

    /// <summary>Why a directory can't have this attribute; null: it can, or it is none of a workflow.</summary>
    public static Refusal? Validate(string key, string value)
    {
        if (!key.StartsWith(Prefix, StringComparison.Ordinal))
            return null;
        var parts = key[Prefix.Length..].Split('.');
        if (parts is [_, _, "retry", "max" or "delay"])
            return uint.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _)
                ? null
                : new Refusal(Errno.Invalid, $"{key}: '{value}' is no number");
        if (parts is not [var name, var workflow] || !IsName(name.Replace(Sync, "")) || !IsName(workflow))
            return new Refusal(Errno.Invalid, $"'{key}' is not {Prefix}EVENT.WORKFLOW");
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

/// <summary>The keys of the space `default` for workflows.</summary>
internal sealed record WorkflowSwitches(ImmutableSortedDictionary<string, string> Keys)
{
    public const string Space = "default";

    /// <summary>Events are recorded: on, or paused.</summary>
    public bool Records => Keys.GetValueOrDefault("wfe") is "on" or "paused";

    public bool Runs => Keys.GetValueOrDefault("wfe") == "on";

    public TimeSpan Interval => TimeSpan.FromSeconds(Number("wfe.interval", 10));

    /// <summary>Queued actions that run at once.</summary>
    public int AtOnce => Number("wfe.ntx", 1);

    /// <summary>How long entries that have ended are kept.</summary>
    public TimeSpan Keep => TimeSpan.FromSeconds(Number("wfe.keeptime", 604_800));

    private int Number(string key, int defaultValue) =>
        int.TryParse(Keys.GetValueOrDefault(key), CultureInfo.InvariantCulture, out var n) && n > 0 ? n : defaultValue;
}
