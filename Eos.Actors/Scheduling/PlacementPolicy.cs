using System.ComponentModel;

namespace Eos.Scheduling;

/// <summary>Specifies how a file's replicas are placed relative to each other. Only add new values.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum PlacementKind
{
    /// <summary>The replicas are as far apart as possible.</summary>
    Scattered = 1,

    /// <summary>One replica is away from the geotag, and all others are near it.</summary>
    Hybrid = 2,

    /// <summary>All replicas are near the geotag.</summary>
    Gathered = 3,
}

/// <summary>An EOS placement policy: <c>scattered</c>, <c>hybrid:GEOTAG</c> or <c>gathered:GEOTAG</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlacementPolicy(PlacementKind Kind, string Geotag)
{
    public static readonly PlacementPolicy Scattered = new(PlacementKind.Scattered, "");

    /// <summary>Parses a placement policy. Returns null if the text is invalid.</summary>
    public static PlacementPolicy? Parse(string text)
    {
        if (text == "scattered")
            return Scattered;
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon < 0 || colon + 1 == text.Length)
            return null;
        return text[..colon] switch
        {
            "hybrid" => new PlacementPolicy(PlacementKind.Hybrid, text[(colon + 1)..]),
            "gathered" => new PlacementPolicy(PlacementKind.Gathered, text[(colon + 1)..]),
            _ => null,
        };
    }
}
