using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// What became of operations whose client may ask again: kept until it is known that the client has the answer, or for
/// <see cref="Keep"/> of event time.
/// Part of the directory's state and of its snapshots. Refusals are not in it: they change nothing, so that a
/// repetition may be judged again, as an operation that came a moment later.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Outcomes
{
    /// <summary>
    /// Unanswered operations that one client may have in one directory; more are refused with EAGAIN.
    /// </summary>
    public const int MaxPerClient = 1024;

    /// <summary>
    /// Operations of all clients together, about 300 bytes each. With more, the clients that have been silent for
    /// longest are forgotten. There are so many only where each operation comes
    /// from a client of its own, as from processes that make one change and end.
    /// </summary>
    public const int MaxRemembered = 4096;

    /// <summary>After this time nobody repeats an operation any more.</summary>
    public static readonly TimeSpan Keep = TimeSpan.FromMinutes(10);

    /// <summary>Events between two looks for clients that can be forgotten.</summary>
    public const int SweepEvery = 256;

    public static readonly Outcomes Empty = new();

    /// <summary>
    /// Of one client: below <paramref name="Floor"/> all is answered; from there on what happened, by operation number.
    /// </summary>
    public sealed record Client(ulong Floor, Instant Last, ImmutableSortedDictionary<ulong, Outcome> Results);

    /// <summary>The answer to one operation, and when it happened.</summary>
    public sealed record Outcome(DirectoryProtocol.IReply Reply, Instant At);

    public ImmutableDictionary<Guid, Client> Clients { get; init; } = ImmutableDictionary<Guid, Client>.Empty;

    /// <summary>Events since clients were last looked for that can be forgotten.</summary>
    public int SinceSweep { get; init; }

    /// <summary>The answer to an earlier try.</summary>
    public DirectoryProtocol.IReply? AnswerTo(OpId op) =>
        Clients.TryGetValue(op.Client, out var client) && client.Results.TryGetValue(op.Number, out var outcome)
            ? outcome.Reply
            : null;

    /// <summary>The client has had this operation's answer: a late duplicate.</summary>
    public bool IsAnswered(OpId op) => Clients.TryGetValue(op.Client, out var client) && op.Number < client.Floor;

    public bool IsFull(OpId op, ulong answeredBelow) =>
        Clients.TryGetValue(op.Client, out var client)
        && client.Results.Count >= MaxPerClient
        && client.Results.Keys.Count(n => n >= answeredBelow) >= MaxPerClient;

    /// <summary>Remembers one outcome and forgets what its client has been answered and what is too old.</summary>
    /// <param name="reply">Null: repeating the operation is harmless.</param>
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
            : new Outcomes { Clients = Swept(next, stamp.At) };
    }

    /// <summary>
    /// Something has happened that shows that the client has the answer to this operation. Of a client that does one
    /// after the other, only the number is kept: a late duplicate is known by
    /// it. Of others it is not known what else is under way below it.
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

    private static ImmutableDictionary<Guid, Client> Swept(ImmutableDictionary<Guid, Client> clients, Instant now)
    {
        var left = clients.RemoveRange(clients.Where(c => c.Value.Last + Keep < now).Select(c => c.Key));
        var surplus = left.Values.Sum(Weight) - MaxRemembered;
        if (surplus <= 0)
            return left;

        // first those of whom only a number is left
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
