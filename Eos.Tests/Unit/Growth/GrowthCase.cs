namespace Eos.Tests.Unit.Growth;

/// <summary>The factor by which a cost may grow when the site becomes ten times as large.</summary>
internal enum GrowthLimit
{
    /// <summary>For a page, a single user's question, and a pass that finds its work by an index.</summary>
    Flat = 1,

    /// <summary>For a whole listing, and a pass that must see everything.</summary>
    Linear = 10,
}

/// <summary>A row of <see cref="GrowthTable"/>.</summary>
/// <param name="Subject">The command, console route or service type that the row covers.</param>
/// <param name="Name">The unique name of the test case.</param>
internal sealed record GrowthCase(string Subject, string Name, GrowthLimit Limit, Func<GrowthSite, Task> RunAsync)
{
    /// <summary>
    /// Fills a new site of the row's own to <see cref="GrowthSite.Size"/>, on which the row runs once and which it may
    /// change. If null, the row reads the sites of <see cref="GrowthSite.Filled"/>, which all such rows share.
    /// </summary>
    public Action<GrowthSite>? Fill { get; init; }
}
