using Eos.Kernel;

namespace Eos.Identity;

/// <summary>Writes failed logins to a log, at a limited rate so that nobody can flood it. Thread-safe.</summary>
internal sealed class FailedLogins(IClock clock, Action<string> log)
{
    public const int MaxPerHost = 30,
        MaxHosts = 100;

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, int> _counts = [];
    private Instant _periodStart;
    private long _omitted;

    /// <param name="user">The typed name. It is logged only if a user has it, as it may be a misplaced secret.</param>
    public void Add(string method, string user, UserBook users, string host, string reason)
    {
        var name =
            users.Uid(user) is { } uid && users.User(uid) is var known && known != $"{uid}" ? known : "(unknown)";
        lock (_counts)
        {
            if (clock.Now - _periodStart >= Period || clock.Now < _periodStart)
                StartPeriod();

            var count = _counts.GetValueOrDefault(host);
            if (count == MaxPerHost || (count == 0 && _counts.Count == MaxHosts))
            {
                _omitted++;
                return;
            }
            _counts[host] = count + 1;
        }

        log(
            $"failed login: user={PlainText.Value(name)} method={method} host={PlainText.Value(host)} "
                + $"reason={PlainText.Quoted(reason)}"
        );
    }

    private void StartPeriod()
    {
        if (_omitted > 0)
            log($"failed login: {_omitted} more attempts were not logged");
        _omitted = 0;
        _counts.Clear();
        _periodStart = clock.Now;
    }
}
