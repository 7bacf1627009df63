using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests which instances have a bin allowance, and when the services enforce it.</summary>
public sealed class BinServiceTests
{
    private const string Trim = "purge bins beyond their allowance";

    private static readonly ServiceSettings Defaults = ServiceSettings.From(
        new Settings(Settings.Reference, "eos.services")
    );

    private readonly LabInMemory _lab = new();
    private readonly OversizedBins _oversized = new();
    private readonly RecycleService _service;

    public BinServiceTests() => _service = new(TimeSpan.FromSeconds(10), _oversized, Memory);

    private NamespaceInMemory Memory => _lab.Eos;

    [Theory]
    [InlineData(true, "100%")]
    [InlineData(false, null)]
    public void Only_a_new_instance_gets_an_allowance(bool isNew, string? expected)
    {
        var eos = new NamespaceInMemory { HasRoster = true };
        if (isNew)
            eos.Must(head => new RemoveDirectory(head, "/eos/dev"));

        Assert.IsType<Done>(eos.Do(new TopDirectoryOperation(eos.Head(), RecycleBin.Keeper, eos.Facts).RunAsync));

        Assert.Equal(expected, eos.Instance.State[RecycleBin.Section, RecyclePolicy.AllowanceKey]);
    }

    [Theory]
    [InlineData("1", 30)]
    [InlineData("0", 3600)]
    public void An_oversized_bin_is_trimmed_again_only_after_a_delay(string fits, int seconds)
    {
        MakeOversized("--allowance=100%");
        var trim = Plan()!;
        Assert.Equal(Trim, trim.Text);

        trim.Ended!(new Report(default, [AdminRecord.Empty.Add("fits", fits)], []));

        Memory.Now += TimeSpan.FromSeconds(seconds - 1);
        Assert.Null(Plan());
        Memory.Now += TimeSpan.FromSeconds(1);
        Assert.Equal(Trim, Plan()?.Text);
    }

    [Theory]
    [InlineData("--allowance=off")]
    [InlineData("--allowance=100% --dry-run=yes")]
    public void No_trim_is_planned_without_an_allowance_or_in_a_dry_run(string options)
    {
        MakeOversized(options);

        Assert.Null(Plan());
    }

    [Fact]
    public void The_next_step_of_the_census_notices_a_lowered_quota()
    {
        var census = new QuotaCensus();
        _lab.Run(Root, "recycle config --allowance=100%");
        Memory.Put($"{Homes}/ann/f", Ann, size: 20);
        _lab.Remove(Ann, $"{Homes}/ann/f");
        Memory.Settle();
        Step();
        Assert.Empty(census.Oversized);

        _lab.Run(Root, $"quota set {Homes}/ann --g=99 --v=10");
        Step();

        Assert.Equal("ann", Assert.Single(census.Oversized).Name);
        Assert.Empty(
            Memory.Do(context => new QuotaNodeFinder(Memory.Facts, context).ReadKeysAsync(QuotaNodeFinder.ChangeRows))!
        );

        void Step() => Memory.Do(new QuotaCensusOperation(Memory.Head(), census, Memory.Facts).RunAsync);
    }

    /// <summary>Also ends the cleaning and the sorting, which come first.</summary>
    private void MakeOversized(string options)
    {
        _lab.Run(Root, $"recycle config {options}");
        _oversized.Set([HistoryHolder.Of(AccountTable.Of(Memory.Instance.State).User(Ann)!)]);
        var nothingRemoved = new Report(default, [AdminRecord.Empty.Add("trees", "0").Add("files", "0")], []);
        Plan()!.Ended!(nothingRemoved);
        Plan()!.Ended!(nothingRemoved);
    }

    private Job? Plan()
    {
        var context = new ServiceContext(Memory.Facts.Places, Memory.Instance.State, [], Defaults);
        return _service.Sources(context).Single().Plan(default!, context, new Tally([]));
    }
}
