using Eos.Instance;
using Eos.Kernel;
using Eos.Roster;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests what a missing setting of access means in an upgraded instance, and in a new one.</summary>
public sealed class OlderDefaultsTests
{
    private const string Anonymous = "instance/v/vid:anonymous";

    private readonly InstanceInMemory _instance = new();

    [Fact]
    public void A_new_instance_has_none_of_the_older_values()
    {
        _instance.Set("test", "key", "value");

        Assert.Equal(["test:key"], _instance.State.All.Select(setting => setting.Key));
    }

    [Fact]
    public void In_format_9_a_missing_setting_is_open_also_after_it_was_removed()
    {
        SetFormat(9);
        Assert.Equal("on", _instance.State["vid", "anonymous"]);

        _instance.Set("vid", "anonymous", "off");
        _instance.Set("test", "key", "value");
        Assert.Equal("off", _instance.State["vid", "anonymous"]);

        _instance.Set("vid", "anonymous", null);
        Assert.Equal("on", _instance.State["vid", "anonymous"]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("off")]
    public void Leaving_format_9_keeps_each_value_and_a_later_removal_closes(string? stored)
    {
        SetFormat(9);
        _instance.Set("vid", "anonymous", stored);
        var before = _instance.State.All.ToList();

        SetFormat(10);

        var rows = (InstanceProtocol.Rows)_instance.Answer(new InstanceProtocol.ReadRows(""), Instant.Epoch);
        Assert.Equal(before, InstanceRows.Read(1, rows.Values).All);
        _instance.Set("network", "plain", null);
        Assert.Null(_instance.State["network", "plain"]);
    }

    [Fact]
    public void A_new_embedded_instance_stays_closed_at_later_starts()
    {
        var table = ConfigurationTable.Empty.Apply(ConfigurationTable.Empty.PlanFormat()!);

        Assert.Null(table.PlanFormat());
        Assert.Empty(InstanceRows.Read(table.Version, table.Rows).All);
    }

    [Theory]
    [InlineData("instance/v/test:key", "on")]
    [InlineData(Anonymous, "off")]
    public void An_older_embedded_instance_stores_its_values_once(string row, string anonymous)
    {
        var older = ConfigurationTable.Empty.Apply(new(null, Revision.None.Rows.Add(row, "off"), null));

        var table = older.Apply(older.PlanFormat()!);

        Assert.Equal((anonymous, "on"), (table.Rows[Anonymous], table.Rows["instance/v/network:plain"]));
        Assert.Null(table.Apply(new(null, Revision.None.Rows.Add(Anonymous, null), null)).PlanFormat());
    }

    private void SetFormat(int format) =>
        _instance.Answer(
            new InstanceProtocol.Change(OpSource.Fresh().Next(), now =>
                Revision.None with
                {
                    Rows = RosterState.WriteFormat(format).SetItems(OlderDefaults.RowsToStore(now)),
                }
            ),
            Instant.Epoch
        );
}
