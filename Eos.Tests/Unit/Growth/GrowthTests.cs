using Akka.Actor;
using Eos.Admin;
using Eos.Host.Http;
using Eos.Services;

namespace Eos.Tests.Unit.Growth;

/// <summary>Runs each row of <see cref="GrowthTable"/> on sites of two sizes, and compares the costs.</summary>
public sealed class GrowthTests
{
    private const int SmallSize = 100,
        LargeSize = 10 * SmallSize;

    /// <summary>Allows for longer names and deeper trees. A quadratic cost exceeds it.</summary>
    private const double Tolerance = 1.5;

    /// <summary>Costs below these are too small to compare.</summary>
    private static readonly Cost Noise = new(Rows: 10, RoundTrips: 5, Bytes: 20_000);

    private static readonly Lazy<GrowthSite> Small = new(() => GrowthSite.Filled(SmallSize)),
        Large = new(() => GrowthSite.Filled(LargeSize));

    public static TheoryData<string> Names => [.. GrowthTable.Rows.Select(row => row.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_cost_grows_no_faster_than_its_limit(string name)
    {
        var row = GrowthTable.Rows.Single(one => one.Name == name);

        var small = await MeasureAsync(row, SmallSize, Small);
        var large = await MeasureAsync(row, LargeSize, Large);

        var factor = (int)row.Limit * Tolerance;
        Assert.True(
            large.Rows <= factor * small.Rows + Noise.Rows
                && large.RoundTrips <= factor * small.RoundTrips + Noise.RoundTrips
                && large.Bytes <= factor * small.Bytes + Noise.Bytes,
            $"'{name}' must be {row.Limit}, but grows from {small} to {large}"
        );
    }

    [Fact]
    public void Every_command_console_page_and_service_is_in_the_table()
    {
        var commands = AdminTable.All.Keys.Select(key => $"{key.Noun} {key.Verb}".TrimEnd());
        var pages = ConsoleRoutes.All.Where(route => route.Method == ConsoleRoutes.Get).Select(one => $"/{one.Name}");
        var services =
            from type in typeof(IService).Assembly.GetTypes()
            where type is { IsAbstract: false, IsNested: false } && type.Namespace == typeof(IService).Namespace
            where type.IsAssignableTo(typeof(IService)) || type.IsAssignableTo(typeof(ActorBase))
            select type.Name;

        var subjects = commands.Concat(pages).Concat(services).ToHashSet();
        subjects.SymmetricExceptWith(GrowthTable.Rows.Select(row => row.Subject).Concat(GrowthExemptions.All));
        Assert.True(
            subjects.Count == 0,
            $"not in the table, or no longer there: {string.Join(", ", subjects.Order())}"
        );
    }

    [Fact]
    public void No_measured_subject_is_exempt() =>
        Assert.Empty(GrowthTable.Rows.Select(row => row.Subject).Intersect(GrowthExemptions.All));

    private static async Task<Cost> MeasureAsync(GrowthCase row, int size, Lazy<GrowthSite> shared)
    {
        var site = row.Fill is null ? shared.Value : new GrowthSite(size);
        if (row.Fill is null)
            await row.RunAsync(site); // The first run fills the caches.
        else
            row.Fill(site);

        return await Cost.MeasureAsync(site.Eos, () => row.RunAsync(site));
    }
}
