using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Counts how often each user, group and application ran each command, in five-second buckets. Mutable; owned by one
/// gateway.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OwnerStatistics
{
    private const int BucketSeconds = 5,
        LongestWindow = 3600;

    /// <summary>The max number of rows. Further owners and commands are not counted separately.</summary>
    private const int MaxRows = 20_000;

    private static readonly int[] Windows = [5, 60, 300, LongestWindow];
    private readonly Dictionary<(Owner Owner, string Command), Row> _rows = [];

    private enum Kind
    {
        App,
        Group,
        User,
    }

    /// <param name="App">Empty for users and groups.</param>
    private readonly record struct Owner(Kind Kind, uint Id, string App);

    public void Add(string command, Caller who, Instant now)
    {
        Add(new Owner(Kind.User, who.Uid, ""), command, now);
        Add(new Owner(Kind.Group, who.Gid, ""), command, now);
        if (who.App.Length > 0)
            Add(new Owner(Kind.App, 0, who.App), command, now);
    }

    public void Clear() => _rows.Clear();

    /// <summary>Returns records of the form <c>uid= gid= cmd= total= 5s= …</c>, or with <c>app=</c>.</summary>
    public IEnumerable<AdminRecord> Read(Instant now, bool byOwner, bool byApp) =>
        from row in _rows
        let owner = row.Key.Owner
        let name = owner.Kind == Kind.App ? owner.App : $"{owner.Id}"
        let head = owner.Kind switch
        {
            Kind.User when byOwner => AdminRecord.Empty.Add("uid", name).Add("gid", "all"),
            Kind.Group when byOwner => AdminRecord.Empty.Add("uid", "all").Add("gid", name),
            Kind.App when byApp => AdminRecord.Empty.Add("app", name),
            _ => null,
        }
        where head is not null
        orderby owner.Kind, name, row.Key.Command
        select Windows.Aggregate(head.Add("cmd", row.Key.Command).Add("total", row.Value.Total), (r, seconds) =>
            r.Rate(seconds, row.Value.Within(now.Seconds, seconds))
        );

    private void Add(Owner owner, string command, Instant now)
    {
        if (!_rows.TryGetValue((owner, command), out var row))
        {
            if (_rows.Count >= MaxRows)
                return;
            _rows[(owner, command)] = row = new Row();
        }
        row.Add(now.Seconds);
    }

    private sealed class Row
    {
        private readonly Queue<(long Step, ulong Count)> _steps = new();
        private (long Step, ulong Count) _newest;

        public ulong Total { get; private set; }

        public void Add(long second)
        {
            var step = second / BucketSeconds;
            if (step > _newest.Step)
            {
                if (_newest.Count > 0)
                    _steps.Enqueue(_newest);
                _newest = (step, 0);
                while (_steps.TryPeek(out var oldest) && oldest.Step <= step - LongestWindow / BucketSeconds)
                    _steps.Dequeue();
            }
            _newest = (_newest.Step, _newest.Count + 1);
            Total++;
        }

        /// <summary>Returns the count in a time window. The current bucket counts as a full one.</summary>
        public ulong Within(long second, int seconds)
        {
            var first = second / BucketSeconds - seconds / BucketSeconds;
            return _steps.Append(_newest).Where(s => s.Step > first).Aggregate(0UL, (sum, s) => sum + s.Count);
        }
    }
}
