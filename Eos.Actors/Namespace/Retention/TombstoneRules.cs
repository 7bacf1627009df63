using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Shrinks a removed directory to a tombstone, which stays so that no late request can revive it. Its records for
/// retries grow with its former contents, and no later change would expire them.
/// </summary>
internal static class TombstoneRules
{
    /// <summary>The time from a directory's removal until it sends itself <see cref="Condense"/>.</summary>
    public static readonly TimeSpan Delay = Outcomes.Keep + TimeSpan.FromMinutes(1);

    public static bool CanShrink(DirectoryState s) => s.Life == Life.Gone && TimesOfRecords(s).Any();

    /// <summary>Buries a removed directory a second time, once all its records for retries have expired.</summary>
    public static Decision Decide(DirectoryState s, Condense m, Facts facts)
    {
        var done = new Done(m.Directory, m.Op);
        var isDue =
            CanShrink(s)
            && s is { Outbox.IsEmpty: true, Moves.IsEmpty: true, Unlinked.IsEmpty: true }
            && TimesOfRecords(s).All(at => at + Outcomes.Keep < facts.ExpiryTime);
        return isDue ? Decision.Accept(new Buried(new Stamp(m.Op, 0, facts.Now)), done) : Decision.Answer(done);
    }

    public static DirectoryState Shrink(DirectoryState s) =>
        s with
        {
            Seen = Outcomes.Empty,
            Saves = DirectoryState.Unborn.Saves,
            Departed = [],
            Away = [],
        };

    private static IEnumerable<Instant> TimesOfRecords(DirectoryState s) =>
        s.Seen.Clients.Values.Select(client => client.Last).Concat(s.Departed.Select(file => file.At));
}
