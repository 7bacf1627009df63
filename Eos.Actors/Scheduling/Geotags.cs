using System.ComponentModel;

namespace Eos.Scheduling;

/// <summary>Compares geotags, which are hierarchical locations such as <c>geneva::building513::rack7</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Geotags
{
    /// <summary>Returns the number of leading components that two geotags share, or 0 if either is empty.</summary>
    public static int Common(string one, string other)
    {
        var left = Components(one);
        var right = Components(other);
        var same = 0;
        while (same < Math.Min(left.Length, right.Length) && left[same] == right[same])
            same++;
        return same;
    }

    /// <summary>Returns the common prefix of two geotags.</summary>
    public static string Shared(string one, string other) =>
        string.Join("::", Components(one).Take(Common(one, other)));

    /// <summary>Returns the first component of a geotag, or an empty string if the geotag is empty.</summary>
    internal static string SiteOf(string geotag) => Components(geotag).FirstOrDefault("");

    private static string[] Components(string geotag) =>
        geotag.Split("::", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}

/// <summary>Derives pseudo-random values from a number, so that placement rules stay deterministic.</summary>
internal static class DeterministicRandom
{
    /// <summary>Mixes the bits of a number with the SplitMix64 finalizer.</summary>
    public static ulong Mix(ulong x)
    {
        x += 0x9e3779b97f4a7c15;
        x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
        x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
        return x ^ (x >> 31);
    }
}
