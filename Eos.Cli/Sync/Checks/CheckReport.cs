using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>The sections of a check's report, in the order in which they are printed.</summary>
internal enum CheckOutcome
{
    Equal,
    Differs,
    NotCopied,

    /// <summary>A request has failed, so the copy may differ.</summary>
    Unknown,

    /// <summary>No request reveals it, or the user has not asked for it. This does not fail the check.</summary>
    OutOfScope,
}

/// <param name="Reason">The first reason why the kind was not checked, or empty if it was.</param>
internal sealed record CheckFinding(CheckOutcome Outcome, string Kind, long Count, string Reason = "")
{
    public bool NeedsAcceptance => Outcome is CheckOutcome.Differs or CheckOutcome.NotCopied or CheckOutcome.Unknown;
}

/// <summary>Counts by kind what is equal in a source and its copy, and what is not. Safe for concurrent use.</summary>
/// <param name="omissions">What was not copied, and what the source did not reveal.</param>
/// <param name="warn">Receives the sentence that names a difference.</param>
internal sealed class CheckReport(Omissions omissions, Action<string> warn)
{
    /// <summary>The kinds that all sources have.</summary>
    public const string Missing = "missing entries",
        Surplus = "entries only in the copy",
        Entries = "entries",
        Sizes = "sizes",
        Contents = "contents",
        Times = "modification times",
        Access = "access",
        OwnerAccess = "access of owners",
        Quotas = "quotas of owners";

    private readonly ConcurrentDictionary<(CheckOutcome Outcome, string Kind), long> _counts = [];
    private readonly ConcurrentDictionary<string, string> _outOfScope = [];

    public List<CheckFinding> Findings =>
        [
            .. _counts
                .Select(one => new CheckFinding(one.Key.Outcome, one.Key.Kind, one.Value))
                .Concat(omissions.All.Select(FindingOf))
                .Concat(_outOfScope.Select(one => new CheckFinding(CheckOutcome.OutOfScope, one.Key, 0, one.Value)))
                .OrderBy(one => one.Outcome)
                .ThenBy(one => one.Kind, StringComparer.Ordinal),
        ];

    public void AddEqual(string kind, long count = 1) => Add(CheckOutcome.Equal, kind, count);

    /// <summary>Names and counts a difference.</summary>
    /// <param name="text">The rest of a sentence that begins with the path, such as "is not in the source".</param>
    public void AddDifference(string kind, string path, string text)
    {
        Add(CheckOutcome.Differs, kind, 1);
        warn($"{path}: {text}");
    }

    /// <summary>Counts a property as equal, or names both of its values. Returns whether they are equal.</summary>
    public bool Compare<T>(string kind, string path, T source, T copy)
    {
        var isEqual = EqualityComparer<T>.Default.Equals(source, copy);
        if (isEqual)
            AddEqual(kind);
        else
            AddDifference(kind, path, $"the {kind} differ: '{source}' in the source, and '{copy}' in the copy");
        return isEqual;
    }

    /// <summary>Notes that a request has failed, which fails the check.</summary>
    public void AddUnknown(string kind, string reason) => omissions.AddUnknown(kind, reason);

    /// <inheritdoc cref="CheckOutcome.OutOfScope"/>
    public void AddOutOfScope(string kind, string reason) => _outOfScope.TryAdd(kind, reason);

    /// <summary>Runs a part of the check. If it fails, names the failure and notes the kind as unknown.</summary>
    public async Task TryAsync(string kind, Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (Exception failure) when (failure is IOException or EosException { Why: not Errno.NoNetwork })
        {
            AddUnknown(kind, failure.Message);
            warn($"could not check the {kind}: {failure.Message}");
        }
    }

    /// <summary>Returns the kinds that fail the check.</summary>
    public List<string> FindUnaccepted(AcceptedKinds accepted) =>
        [
            .. Findings
                .Where(one => one.NeedsAcceptance && !accepted.Contains(one.Kind))
                .Select(one => one.Kind)
                .Distinct(),
        ];

    private static CheckFinding FindingOf((string Kind, long Count, string? Reason) omitted) =>
        omitted.Reason is { } reason
            ? new(CheckOutcome.Unknown, omitted.Kind, 0, reason)
            : new(CheckOutcome.NotCopied, omitted.Kind, omitted.Count);

    private void Add(CheckOutcome outcome, string kind, long count)
    {
        if (count > 0)
            _counts.AddOrUpdate((outcome, kind), count, (_, before) => before + count);
    }
}
