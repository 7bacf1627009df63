using Eos.Admin;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Roster;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests <c>eos encryption</c> for two nodes, of which the first has the only disk.</summary>
public sealed class EncryptionVerbsTests
{
    private static readonly EncryptionRequirement Required = new(IsRequired: true, 3);

    private readonly NamespaceInMemory _eos = new();

    public EncryptionVerbsTests() => ReportDisk(EncryptionKind.DmCrypt);

    [Fact]
    public void Status_lists_each_folder_and_disk_and_claims_nothing_for_an_offline_node()
    {
        var roster = WithSecondOffline(Roster(WithBackups(EncryptionKind.None)));

        Assert.Equal(
            """
            encryption is not required; 2 of 4 disks and folders are encrypted
            node1  data folder       fscrypt
            node1  filesystem 1      dm-crypt  /disk
            node2  data folder       unknown
            node2  backup folder     unknown   /backup
            """,
            Run(roster, "status")
        );
    }

    [Fact]
    public void Require_names_everything_that_is_not_encrypted()
    {
        ReportDisk(EncryptionKind.None);
        var second = WithBackups(EncryptionKind.None) with { Encryption = EncryptionKind.None };

        Assert.StartsWith(
            "Busy: not encrypted: filesystem 1 (/disk) on node1, data folder on node2, "
                + "backup folder (/backup) on node2.",
            Run(Roster(second), "require")
        );
    }

    [Fact]
    public void Require_needs_a_report_from_every_node_and_disk()
    {
        var roster = Roster(Info(2));
        Assert.Equal("required 1", Run(roster, "require"));
        Assert.Contains("a node is offline: node2", Run(WithSecondOffline(roster), "require"));
        Assert.StartsWith("waiting for node2", Run(Roster(Info(2) with { Encryption = default }), "require"));
        Assert.StartsWith("waiting for node2", Run(Roster(WithBackups(EncryptionKind.Unknown)), "require"));

        ReportDisk(EncryptionKind.Unknown);
        Assert.StartsWith("Busy: offline, and so not verified: filesystem 1", Run(roster, "require"));
    }

    [Fact]
    public void A_decision_succeeds_when_all_nodes_apply_it_and_the_next_one_has_a_higher_serial()
    {
        var applying = Roster(Info(2) with { EncryptionSerial = 3 }) with { Encryption = Required };

        Assert.Equal("waiting for node1 to apply the change", Run(applying, "require"));
        Assert.Equal("lifted 4", Run(applying, "lift"));
        Assert.Equal("required 4", Run(applying with { Encryption = default }, "require"));
        Assert.Equal("success: encryption is not required", Run(Roster(Info(2)), "lift"));
    }

    [Fact]
    public void Health_names_unencrypted_folders_only_while_encryption_is_required()
    {
        var stored = NodeInfo.Parse($"{WithBackups(EncryptionKind.None) with { Encryption = EncryptionKind.None }}")!;

        Assert.Empty(RosterHealth.Problems(Roster(stored), _eos.Now));
        Assert.Equal(
            [
                "the data folder of node2 is not encrypted",
                "the backup folder of node2 is not encrypted, so it gets no backups",
            ],
            RosterHealth.Problems(Roster(stored) with { Encryption = Required }, _eos.Now).Select(one => one.Text)
        );
    }

    private static NodeInfo Info(int n) =>
        new(new($"h{n}:2552", n), $"node{n}", "1", Levels.Current)
        {
            DataAddress = $"node{n}:8001",
            Encryption = EncryptionKind.Fscrypt,
        };

    private static NodeInfo WithBackups(EncryptionKind kind) =>
        Info(2) with
        {
            BackupFolder = "/backup",
            BackupEncryption = kind,
        };

    private static RosterState Roster(NodeInfo second) =>
        new(1, [Info(1), second], [Info(1).Node, second.Node]) { Format = Levels.Current.Formats.Highest };

    private static RosterState WithSecondOffline(RosterState roster) =>
        roster with
        {
            LiveIncarnations = [Info(1).Node],
        };

    private void ReportDisk(EncryptionKind kind)
    {
        var known = _eos.View.Filesystems[new FsId(1)].Report;
        var health = known.Health with { Encryption = kind };
        _eos.View = _eos.View.Apply(known with { Health = health, Sequence = known.Sequence + 1 }, _eos.Now);
    }

    /// <returns>The new row if the command changes the requirement, or else its response.</returns>
    private string? Run(RosterState roster, string verb)
    {
        var request = new Administer(_eos.Head(), "encryption", verb, [], NoOptions);
        var root = VirtualIdentity.Nobody("localhost", "") with { Caller = Caller.Root };
        var facts = new AdminFacts(request, root, _eos.Instance.State, _eos.View, _eos.Now, _eos.Settings);
        return Assert.IsType<AdminVerdict.Consult>(AdminTable.Decide(facts)).Decide(roster) switch
        {
            AdminVerdict.Amend amend => amend.Revision.Rows[EncryptionRequirement.Row],
            AdminVerdict.No no => $"{no.Why.Why}: {no.Why.Text}",
            AdminVerdict.Tell { Lines.IsEmpty: true } tell => tell.Records[0].Pairs[0].Value,
            var other => string.Join('\n', Assert.IsType<AdminVerdict.Tell>(other).Lines),
        };
    }
}
