using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>The leases that must end before subdirectories can lose their names.</summary>
/// <param name="Message">The message that waits for the recall.</param>
/// <param name="Holders">The gateways that have leases from this activation, and when those end.</param>
/// <param name="InheritedUntil">The time until which any gateway may have a lease from an earlier activation.</param>
internal sealed record NameRecall(
    object Message,
    ImmutableArray<ChildEntry> Children,
    ImmutableDictionary<Address, Instant> Holders,
    Instant InheritedUntil
)
{
    public NameMoved RequestOf(DirectoryId directory) =>
        NameMoved.Recalling(directory, [.. Children.Select(child => child.Name)]);

    /// <summary>Returns the time at which a gateway's leases on the names end by themselves.</summary>
    public Instant EndFor(Address gateway) =>
        Holders.TryGetValue(gateway, out var end) && end > InheritedUntil ? end : InheritedUntil;
}

/// <summary>
/// Tracks the leases on the names of one activation's subdirectories, and decides which turns must wait for a recall.
/// Nothing of it is stored.
/// </summary>
/// <param name="version">The first <see cref="NameGrant.Version"/>, far from those of any other activation.</param>
internal sealed class NameLeaseTable(IClock clock, TimeSpan term, ulong version)
{
    private readonly Dictionary<Address, Instant> _holders = [];
    private readonly List<NameRecall> _recalls = [];

    /// <summary>The names that have been recalled, and not leased since.</summary>
    private readonly HashSet<string> _recalled = [];
    private ulong _version = version;
    private Instant _inheritedUntil;

    /// <summary>Assumes that an earlier activation has leased names to every gateway until just now.</summary>
    public void InheritLeases() => _inheritedUntil = clock.Now + term;

    /// <summary>Checks whether a turn must be discarded, and its message repeated when a recall has ended.</summary>
    /// <param name="gateway">The gateway that has sent the message, or null for any other sender.</param>
    /// <param name="begun">A recall that the caller must carry out and then <see cref="End"/>, or null.</param>
    public bool MustWait(DirectoryState before, Turn turn, Address? gateway, out NameRecall? begun)
    {
        begun = null;
        if (_recalls.Count > 0 && ConflictsWithRecall(turn, gateway))
            return true;
        if (FindDeparting(before, turn) is not { } departing)
            return false;
        if (departing.Exists(child => IsBeingRecalled(child.Name)))
            return true;

        _version++;
        var now = clock.Now;
        var leased = departing.FindAll(child => !_recalled.Contains(child.Name));
        foreach (var (holder, _) in _holders.Where(holder => holder.Value <= now).ToList())
            _holders.Remove(holder);
        if (leased.Count == 0 || (_holders.Count == 0 && _inheritedUntil <= now))
        {
            _recalled.ExceptWith(departing.Select(child => child.Name));
            return false;
        }

        begun = new NameRecall(turn.Message, [.. leased], _holders.ToImmutableDictionary(), _inheritedUntil);
        _recalls.Add(begun);
        return true;
    }

    /// <summary>Records that every gateway has confirmed a recall, left the cluster, or been outwaited.</summary>
    public void End(NameRecall recall)
    {
        _recalls.RemoveAll(one => ReferenceEquals(one, recall));
        _recalled.UnionWith(recall.Children.Select(child => child.Name));
    }

    /// <summary>Adds a lease to an accepted turn's reply, if it shows a gateway the name of a subdirectory.</summary>
    public Turn Grant(Turn turn, Address? gateway)
    {
        if (gateway is null || NameShownBy(turn) is not { } name)
            return turn;

        _recalled.Remove(name);
        _holders[gateway] = clock.Now + term;
        var grant = new NameGrant(_version, term);
        object reply = turn.Decision.Reply is Found found
            ? found with
            {
                Grant = grant,
            }
            : (ChildMade)turn.Decision.Reply! with
            {
                Grant = grant,
            };
        return turn with { Decision = turn.Decision with { Reply = reply } };
    }

    /// <remarks>The reply to a repeated creation has no events, and the name may have changed since.</remarks>
    private static string? NameShownBy(Turn turn) =>
        turn.Decision.Reply switch
        {
            Found { Entry: ChildEntry child } => child.Name,
            ChildMade made => turn
                .Decision.Events.OfType<ChildAdded>()
                .FirstOrDefault(added => added.Seed.Id == made.Seed.Id)
                ?.Name,
            _ => null,
        };

    /// <summary>Returns the subdirectories that lose their names in a turn, or null if there are none.</summary>
    private static List<ChildEntry>? FindDeparting(DirectoryState before, Turn turn)
    {
        if (before.Counts.Directories == 0 || ReferenceEquals(before.Entries, turn.After.Entries))
            return null;

        List<ChildEntry>? departing = null;
        foreach (var name in turn.Decision.Events.SelectMany(e => e.TouchedIn(before).Names).Distinct())
        {
            if (
                before.Entries.Find(name) is ChildEntry child
                && (turn.After.Entries.Find(name) as ChildEntry)?.Id != child.Id
            )
                (departing ??= []).Add(child);
        }
        return departing;
    }

    private bool IsBeingRecalled(string name) =>
        _recalls.Exists(recall => recall.Children.Any(child => child.Name == name));

    /// <summary>Checks for a turn that would lease a name again, or abort the change that is waiting.</summary>
    private bool ConflictsWithRecall(Turn turn, Address? gateway) =>
        turn.Message switch
        {
            AskRemoved ask => _recalls.Exists(recall => recall.Children.Any(child => child.Id == ask.Child)),
            AskMove ask => _recalls.Exists(recall => (recall.Message as ICommand)?.Call.Op == ask.Call.Op),
            _ => gateway is not null && NameShownBy(turn) is { } name && IsBeingRecalled(name),
        };
}
