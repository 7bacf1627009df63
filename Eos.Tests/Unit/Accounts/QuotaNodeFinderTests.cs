using Eos.Instance;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

public sealed class QuotaNodeFinderTests
{
    private const string Project = "/eos/dev/project";

    private readonly LabInMemory _lab = new(new() { HasRoster = true });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_user_sees_projects_and_her_limits_in_other_homes_whenever_they_were_set(bool isSetBeforeUpgrade)
    {
        if (isSetBeforeUpgrade)
            SetLimits();
        RemoveRows();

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
        _lab.Run(Root, $"quota set {Homes}/ann --g=99 --v=10");
        _lab.Run(Root, $"quota set {Homes}/ann --u={Ann} --v=10");
        _lab.Run(Root, $"quota set {LabInMemory.Lab} --g={Gid} --v=10");

        Assert.Empty(Rows());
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
            RemoveRows();
            _ = NodesOf(Cem);
        }
    }

    /// <summary>Leaves the nodes without rows, as they are after a conversion from format 7.</summary>
    private void RemoveRows()
    {
        foreach (var key in Rows().ToList())
            _lab.Eos.Instance.Answer(
                new InstanceProtocol.WriteRows(Revision.None.AndRow(key, null).Rows),
                _lab.Eos.Now
            );
        Assert.Empty(Rows());
    }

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
