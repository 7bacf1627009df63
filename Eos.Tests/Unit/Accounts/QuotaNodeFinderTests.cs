using Eos.Instance;
using Eos.Kv;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

public sealed class QuotaNodeFinderTests
{
    private const string Project = "/eos/dev/project";

    private readonly LabInMemory _lab = new(new() { HasRoster = true, Format = 7 });

    public QuotaNodeFinderTests() => StoreFormat(7);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_user_sees_projects_and_her_limits_in_other_homes_whenever_they_were_set(bool isSetBeforeUpgrade)
    {
        if (isSetBeforeUpgrade)
            SetLimits();
        _ = NodesOf(Ann);
        Assert.Empty(Rows());

        _lab.Eos.Format = 8;
        var whileStoring = NodesOf(Ann);
        if (!isSetBeforeUpgrade)
            SetLimits();

        string[] expected = [$"{Homes}/ann/", $"{Homes}/bob/", $"{Project}/", $"{LabInMemory.Lab}/"];
        Assert.Equal(expected, NodesOf(Ann));
        Assert.Equal(isSetBeforeUpgrade ? expected : [expected[0], expected[3]], whileStoring);
        Assert.Equal([$"{Homes}/cem/", $"{Project}/"], NodesOf(Cem));
    }

    [Fact]
    public void The_limits_of_an_account_in_its_own_directory_need_no_row()
    {
        _lab.Eos.Format = 8;

        _lab.Run(Root, $"quota set {Homes}/ann --g=99 --v=10");
        _lab.Run(Root, $"quota set {Homes}/ann --u={Ann} --v=10");
        _lab.Run(Root, $"quota set {LabInMemory.Lab} --g={Gid} --v=10");

        Assert.Empty(Rows());
    }

    [Fact]
    public void A_gateway_that_has_not_noticed_the_upgrade_records_new_limits()
    {
        StoreFormat(8);
        _lab.Eos.Format = 8;
        _ = NodesOf(Ann);

        _lab.Eos.Format = 7;
        SetLimits();

        _lab.Eos.Format = 8;
        Assert.Contains($"{Project}/", NodesOf(Ann));
        Assert.Contains($"{Homes}/bob/", NodesOf(Ann));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_former_member_sees_the_usage_of_her_files_in_the_team_directory(bool isStoredBeforeUpgrade)
    {
        if (!isStoredBeforeUpgrade)
            Upgrade();
        _lab.Put(Ann, $"{LabInMemory.Lab}/f");
        _lab.Eos.Settle();
        if (isStoredBeforeUpgrade)
            Upgrade();
        else
            _lab.Eos.Do(new QuotaCensusOperation(_lab.Eos.Head(), new QuotaCensus(), _lab.Eos.Facts).RunAsync);

        _lab.Run(Root, "team leave lab ann");

        Assert.Equal([$"{Homes}/ann/", $"{LabInMemory.Lab}/"], NodesOf(Ann));

        void Upgrade()
        {
            _lab.Eos.Format = 8;
            _ = NodesOf(Cem);
        }
    }

    private void StoreFormat(int format) =>
        _lab.Eos.Instance.Answer(
            new InstanceProtocol.WriteRows(SystemConfiguration.FormatKey, $"{format}"),
            _lab.Eos.Now
        );

    private void SetLimits()
    {
        _lab.Mkdir(Root, Project);
        _lab.Run(Root, $"quota set {Project} --g=99 --v=10");
        _lab.Run(Root, $"quota set {Homes}/bob --u={Ann} --v=10");
    }

    private string[] NodesOf(uint uid) =>
        [.. _lab.Run(uid, "quota ls").Records.Select(row => row["space"]!).Distinct()];

    private IEnumerable<string> Rows()
    {
        var reply = _lab.Eos.Instance.Answer(new InstanceProtocol.ReadRows(QuotaNodeFinder.Rows), _lab.Eos.Now);
        return Assert.IsType<InstanceProtocol.Rows>(reply).Values.Keys;
    }
}
