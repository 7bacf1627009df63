namespace Eos.Client;

/// <summary>Words the notice by which a link reports a problem that it keeps trying to overcome.</summary>
internal static class RetryNotice
{
    private const string Suffix = ". Still trying.";

    public static string For(string problem) => problem + Suffix;

    /// <summary>Returns the problem alone, for use within another sentence.</summary>
    public static string ProblemOf(string notice) =>
        notice.EndsWith(Suffix, StringComparison.Ordinal) ? notice[..^Suffix.Length] : notice;
}
