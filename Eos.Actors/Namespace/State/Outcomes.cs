using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Remembers the results of operations that clients may retry, until the client is known to have the response or for
/// <see cref="Keep"/> of event time. It is part of the directory's state and snapshots. Errors are not stored: a
/// rejected operation changes nothing, so its retry can be evaluated as a new operation.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Outcomes
{
    /// <summary>The max number of unacknowledged operations per client and directory; more fail with EAGAIN.</summary>
    public const int MaxPerClient = 1024;

    /// <summary>
    /// The max number of remembered operations of all clients, at about 300 bytes each. Beyond it, the clients that
    /// have been idle longest are evicted. The limit is reached only if each operation has its own client, as with
    /// processes that make one change and exit.
    /// </summary>
    public const int MaxRemembered = 4096;

    /// <summary>The time after which clients no longer retry an operation.</summary>
    public static readonly TimeSpan Keep = TimeSpan.FromMinutes(10);

    /// <summary>The number of events between two scans for clients to evict.</summary>
    public const int SweepEvery = 256;

    public static readonly Outcomes Empty = new();

    /// <summary>
    /// One client's results by operation number. All below <paramref name="Floor"/> are acknowledged.
    /// </summary>
    public sealed record Client(ulong Floor, Instant Last, ImmutableSortedDictionary<ulong, Outcome> Results);

    /// <summary>The response to one operation, and the time of the operation.</summary>
    public sealed record Outcome(DirectoryProtocol.IReply Reply, Instant At);

    public ImmutableDictionary<Guid, Client> Clients { get; init; } = ImmutableDictionary<Guid, Client>.Empty;

    /// <summary>The number of events since the last scan for clients to evict.</summary>
    public int SinceSweep { get; init; }

    /// <summary>Returns the response to an earlier attempt of the operation, or null.</summary>
    public DirectoryProtocol.IReply? AnswerTo(OpId op) =>
        Clients.TryGetValue(op.Client, out var client) && client.Results.TryGetValue(op.Number, out var outcome)
            ? outcome.Reply
            : null;

    /// <summary>Checks whether the client already has the response, which makes the request a late duplicate.</summary>
    public bool IsAnswered(OpId op) => Clients.TryGetValue(op.Client, out var client) && op.Number < client.Floor;

    public bool IsFull(OpId op, ulong answeredBelow) =>
        Clients.TryGetValue(op.Client, out var client)
        && client.Results.Count >= MaxPerClient
        && client.Results.Keys.Count(n => n >= answeredBelow) >= MaxPerClient;

    /// <summary>Records an outcome and drops the client's acknowledged and expired ones.</summary>
    /// <param name="reply">The response, or null if repeating the operation is harmless.</param>
    public Outcomes With(DirectoryProtocol.Stamp stamp, DirectoryProtocol.IReply? reply)
    {
        var op = stamp.Op;
        var client = Clients.GetValueOrDefault(op.Client);
        if (client is null && reply is null)
            return this;
        client ??= new Client(0, stamp.At, ImmutableSortedDictionary<ulong, Outcome>.Empty);
        var results = client.Results;
        while (results.Count > 0)
        {
            var (number, outcome) = results.First();
            if (number >= stamp.AnsweredBelow && outcome.At + Keep >= stamp.At)
                break;
            results = results.Remove(number);
        }
        if (reply is not null)
            results = results.SetItem(op.Number, new Outcome(reply, stamp.At));

        var floor = Math.Max(client.Floor, stamp.AnsweredBelow);
        var next = Clients.SetItem(op.Client, new Client(floor, stamp.At, results));
        return SinceSweep < SweepEvery
            ? new Outcomes { Clients = next, SinceSweep = SinceSweep + 1 }
            : new Outcomes { Clients = EvictIdleClients(next, stamp.At) };
    }

    /// <summary>
    /// Records that the client has the response to the operation. For a client that sends one operation at a time, only
    /// the number is kept, to detect late duplicates. Other clients are left unchanged, because they may still have
    /// earlier operations in flight.
    /// </summary>
    public Outcomes WithAnswered(OpId op)
    {
        if (!Clients.TryGetValue(op.Client, out var client) || client.Floor != op.Number)
            return this;
        if (!client.Results.ContainsKey(op.Number))
            return this;
        var answered = client with { Floor = op.Number + 1, Results = client.Results.Remove(op.Number) };
        return this with { Clients = Clients.SetItem(op.Client, answered) };
    }

    private static ImmutableDictionary<Guid, Client> EvictIdleClients(
        ImmutableDictionary<Guid, Client> clients,
        Instant now
    )
    {
        var left = clients.RemoveRange(clients.Where(c => c.Value.Last + Keep < now).Select(c => c.Key));
        var surplus = left.Values.Sum(Weight) - MaxRemembered;
        if (surplus <= 0)
            return left;

        // Evict clients without stored results first.
        var order = left.OrderBy(c => c.Value.Results.IsEmpty ? 0 : 1).ThenBy(c => c.Value.Last).ThenBy(c => c.Key);
        var forgotten = new List<Guid>();
        foreach (var (id, client) in order)
        {
            if (surplus <= 0)
                break;
            forgotten.Add(id);
            surplus -= Weight(client);
        }
        return left.RemoveRange(forgotten);
    }

    private static int Weight(Client client) => Math.Max(1, client.Results.Count);
}
