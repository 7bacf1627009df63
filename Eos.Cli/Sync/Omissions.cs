using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Something that is left out on purpose, with a sentence that names it.</summary>
internal sealed record Omission(string Kind, string Text);

/// <summary>Counts by kind what a source has and its copy lacks. Safe for concurrent use.</summary>
internal sealed class Omissions
{
    public const string Versions = "earlier versions",
        DeleteMarkers = "delete markers",
        Retentions = "retention periods",
        LegalHolds = "legal holds",
        ObjectLocks = "object lock settings",
        Grants = "unmapped grants",
        Denials = "unmapped denials",
        PublicGrants = "public grants",
        Checksums = "stored checksums",
        Attributes = "attributes",
        Owners = "owners";

    private readonly ConcurrentDictionary<string, long> _counts = [];
    private readonly ConcurrentDictionary<string, string> _reasons = [];

    /// <summary>The kinds that fail the check of an ordinary sync, unless it has <c>--accept-loss</c>.</summary>
    public static IReadOnlyList<string> Losses { get; } =
    [Versions, DeleteMarkers, Retentions, LegalHolds, ObjectLocks];

    /// <summary>The counts, and then the kinds that the source did not reveal, each with the first reason.</summary>
    public IEnumerable<(string Kind, long Count, string? Reason)> All =>
        _counts
            .Select(one => (Kind: one.Key, Count: one.Value, Reason: (string?)null))
            .Concat(_reasons.Select(one => (Kind: one.Key, Count: 0L, Reason: (string?)one.Value)))
            .OrderBy(one => one.Reason is not null)
            .ThenBy(one => one.Kind, StringComparer.Ordinal);

    public void Add(string kind, long count = 1)
    {
        if (count > 0)
            _counts.AddOrUpdate(kind, count, (_, before) => before + count);
    }

    public void AddUnknown(string kind, string reason) => _reasons.TryAdd(kind, reason);

    /// <summary>Runs a query of the source. If it fails, notes the kind as unknown and returns false.</summary>
    public async Task<bool> AskAsync(string kind, Func<Task> query)
    {
        try
        {
            await query();
            return true;
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            AddUnknown(kind, failure.Message);
            return false;
        }
    }
}
