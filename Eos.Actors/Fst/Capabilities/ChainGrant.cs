using Eos.Layouts;

namespace Eos.Fst;

/// <summary>Holds a capability, its transmitted text and the addressed position in its chain (-1 for none).</summary>
public sealed record ChainGrant(Capability Capability, string Text, int Position)
{
    public ReplicaPlace Place => Capability.Places[Position];

    /// <summary>For a read, the id of the pin that keeps stripes open for the reader, or null.</summary>
    internal Guid? Pin { get; init; }

    /// <summary>
    /// The grant for the next location in the chain. Null at the end, and if each location is sent its data directly.
    /// </summary>
    public ChainGrant? Next =>
        Position + 1 < Capability.Places.Length && Capability is { Content.Layout.IsCoded: false, IsHeld: false }
            ? this with
            {
                Position = Position + 1,
            }
            : null;

    /// <summary>For a write, the stripe that this location stores, or null if it stores the whole file.</summary>
    public StripeMark? Stripe =>
        Capability.Content.Layout.IsCoded ? new StripeMark(Position, StripeGeometry.Format) : null;

    /// <summary>Whether this location receives a stripe. The head receives the whole file.</summary>
    public bool TakesStripe => Position > 0 && Stripe is not null;

    /// <summary>The number of bytes to reserve at this location before a write starts.</summary>
    public ulong Booking =>
        Capability.Content is { Layout.IsCoded: true } coded
            ? (ulong)StripeGeometry.Of(coded.Layout, coded.Booking).StripeLength
            : Capability.Content.Booking;

    /// <summary>The draft's data if this location has it, so that a body only refers to it; otherwise null.</summary>
    internal DraftSource? LocalDraft =>
        Capability.Draft is { } draft && draft.Holders.Contains(Place.Fs) ? draft : null;

    /// <summary>Adds <see cref="Capability.Appends"/>. It is signed when the grant is sent to a peer.</summary>
    internal ChainGrant WithAppends(uint count) => this with { Capability = Capability with { Appends = count } };

    /// <summary>The grants for all other locations, in order.</summary>
    public IEnumerable<ChainGrant> Others =>
        Enumerable.Range(0, Capability.Places.Length).Where(i => i != Position).Select(i => this with { Position = i });
}
