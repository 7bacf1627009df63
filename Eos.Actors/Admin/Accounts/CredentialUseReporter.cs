using System.Collections.Concurrent;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Admin;

/// <summary>A credential that a client has presented.</summary>
/// <param name="Host">The client's address.</param>
internal readonly record struct UsedCredential(string Id, string Host)
{
    /// <summary>The user who has the record of a token, or null for any other credential.</summary>
    public uint? TokenOwner { get; init; }

    /// <summary>Returns the session, login, password or token of a caller, or null if it has none.</summary>
    public static UsedCredential? Of(VirtualIdentity who, UserBook users)
    {
        if (who is { Token: null, Proof: not (Proof.Console or Proof.Login or Proof.Password) })
            return null;

        // A lineage ends with the credential that was presented.
        var used = new UsedCredential(who.Lineage[(who.Lineage.LastIndexOf(' ') + 1)..], who.Host);
        return who.Token is { } token
            ? used with
            {
                TokenOwner = users.Uid(token.Owner) ?? users.Uid(token.Requester),
            }
            : used;
    }
}

/// <summary>
/// Reports which credentials are in use, each at most once an hour. No request waits for a report, and the credentials
/// that become due meanwhile share the next one. Safe for concurrent use.
/// </summary>
/// <param name="report">Returns false if the uses could not be stored.</param>
internal sealed class CredentialUseReporter(IClock clock, Func<List<UsedCredential>, Task<bool>> report)
{
    private const int MaxRemembered = 100_000,
        MaxPerReport = 200;

    /// <summary>The time after which a failed report is repeated, in seconds.</summary>
    private const long RetrySeconds = 60;

    /// <summary>The time from which each credential is due again, in Unix seconds.</summary>
    private readonly ConcurrentDictionary<string, long> _dueAt = new();

    private readonly Lock _lock = new();
    private readonly Queue<UsedCredential> _waiting = [];
    private bool _isReporting;

    public void Add(UsedCredential used)
    {
        var now = clock.Now.Seconds;
        if (now < _dueAt.GetValueOrDefault(used.Id))
            return;

        lock (_lock)
        {
            if (_waiting.Count >= MaxRemembered)
                return;
            if (_dueAt.Count >= MaxRemembered)
                _dueAt.Clear();
            _dueAt[used.Id] = now + CredentialUse.IntervalSeconds;
            _waiting.Enqueue(used);
            if (_isReporting)
                return;
            _isReporting = true;
        }

        _ = ReportAsync();
    }

    private async Task ReportAsync()
    {
        while (TakeWaiting() is [_, ..] batch)
        {
            if (await report(batch).ConfigureAwait(false))
                continue;
            foreach (var used in batch)
                _dueAt[used.Id] = clock.Now.Seconds + RetrySeconds;
        }
    }

    private List<UsedCredential> TakeWaiting()
    {
        lock (_lock)
        {
            var batch = new List<UsedCredential>();
            while (batch.Count < MaxPerReport && _waiting.TryDequeue(out var used))
                batch.Add(used);
            _isReporting = batch.Count > 0;
            return batch;
        }
    }
}
