namespace Eos.Api;

/// <summary>The reason why a disk gets no new files and is read last. New values may only be appended.</summary>
internal enum Suspicion
{
    None = 0,
    Errors = 1,
    Hung = 2,
    Slow = 3,
    Inodes = 4,
}

internal static class Suspicions
{
    /// <summary>How many times longer than other disks a disk must take to count as slow.</summary>
    public const int OutlierFactor = 4;

    /// <summary>Returns the value of <c>stat.suspect</c>.</summary>
    public static string Name(this Suspicion reason) =>
        reason == Suspicion.None ? "no" : reason.ToString().ToLowerInvariant();

    public static string Explain(this Suspicion reason) =>
        reason switch
        {
            Suspicion.None => "",
            Suspicion.Errors => "reads, writes or syncs fail",
            Suspicion.Hung => "disk calls do not return",
            Suspicion.Slow => "much slower than other disks",
            Suspicion.Inodes => "no inodes are left",
            _ => "for a reason that this version does not know",
        };
}
