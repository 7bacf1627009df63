using System.Globalization;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>What a mount sends with the changes of an update that belongs to a series.</summary>
/// <param name="WantsNext">Whether the commit is to open the next update.</param>
/// <param name="Unwritten">For a follow-up, the <see cref="Api.OpenHandle.Unwritten"/> that no gateway has got.</param>
internal sealed record SeriesRequest(bool WantsNext, string Unwritten)
{
    /// <summary>The query key of a PATCH that sets <see cref="WantsNext"/>.</summary>
    public const string NextQuery = "eos.next";

    public const string UnwrittenQuery = "eos.unwritten";

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    public static readonly SeriesRequest None = new(false, "");

    /// <summary>The modification time to set, which a follow-up's capability lacks.</summary>
    public Instant? Modified { get; init; }

    /// <summary>Returns the query parameters, each with a leading ampersand.</summary>
    public string ToQuery() =>
        (WantsNext ? $"&{NextQuery}=1" : "")
        + (Unwritten.Length > 0 ? $"&{UnwrittenQuery}={Unwritten}" : "")
        + (Modified is { } time ? $"&{FstProtocol.ModifiedQuery}={time.Nanoseconds.ToString(Invariant)}" : "");
}
