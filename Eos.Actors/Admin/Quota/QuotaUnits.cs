using Eos.Kernel;

namespace Eos.Admin;

/// <summary>Points out a limit on bytes whose unit was probably forgotten.</summary>
internal static class QuotaUnits
{
    /// <summary>The smallest number that is plausible as a limit in bytes.</summary>
    private const ulong MinPlausible = 1_000_000;

    /// <summary>Returns a warning for the command's limit, or none if it has a unit or is plausible.</summary>
    public static IEnumerable<string> Check(AdminFacts f) =>
        Digits.Parse<ulong>(f.Has("quota") ? f.Option("quota") : f.Option("v")) is > 0 and < MinPlausible and var size
            ? [$"a quota of {size} means {size} bytes (for gigabytes, write {size}G)"]
            : [];
}
