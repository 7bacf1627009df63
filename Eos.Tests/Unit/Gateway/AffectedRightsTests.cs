using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Instance;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Api.RightsLeases;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests whose mounts lose their cache after a change of the configuration.</summary>
public sealed class AffectedRightsTests
{
    private const string Top = $"{Homes}/ann/top";

    private static readonly string Id = new('a', Passwords.IdLength),
        Digest = new('0', 64);

    private readonly LabInMemory _lab = new();
    private UserBook _system = UserBook.Empty;

    public AffectedRightsTests() => _lab.Mkdir(Ann, Top);

    private InstanceInMemory Instance => _lab.Eos.Instance;

    [Fact]
    public void A_new_credential_or_an_invitation_recalls_nothing()
    {
        Assert.Empty(After(Ann, $"password new laptop --id={Id} --digest={Digest}"));
        Assert.Empty(After(Ann, $"s3 key add --id=key --secret={Digest}"));
        Assert.Empty(After(Root, "user invite bob --email=bob@example.org"));
        Assert.Empty(After(Root, "login bind --subject=bob --email=bob@example.org"));
        var credential = AccountTable.Of(Instance.State).User(Bob)!.SubjectId();
        Assert.Empty(After(Root, $"login begin bob --credential={credential} --id=login --digest=0"));
    }

    [Fact]
    public void The_end_of_a_credential_recalls_the_rights_of_its_user()
    {
        _lab.Run(Ann, $"password new laptop --id={Id} --digest={Digest}");

        Assert.Equal(With(OfUser(Ann)), After(Ann, $"password rm {Id}"));
        Assert.Equal(With(OfUser(Bob)), After(Root, "user revoke bob --all"));
    }

    [Fact]
    public void A_share_recalls_the_rights_of_its_recipients()
    {
        Assert.Equal(With(OfUser(Cem)), After(Ann, $"share add {Top} --with=cem"));
        Assert.Equal(With(OfUser(Cem)), After(Ann, $"share rm {Top} --with=cem"));
        Assert.Equal(With(OfUser(Ann), OfUser(Bob), OfGroup(Gid)), After(Ann, $"share add {Top} --with=lab"));
        Assert.Equal(With(OfUser(Bob)), After(Bob, $"share leave {Top}"));
    }

    [Fact]
    public void A_change_of_a_user_also_recalls_the_rights_of_those_who_received_the_users_shares()
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");

        Instance.Set(
            AccountSections.Team,
            $"{Gid}",
            Assert
                .Single(
                    AccountTable
                        .Store(Revision.None, AccountTable.Of(Instance.State).Team(Gid)! with { Members = [Bob] })
                        .Values
                )
                .Value
        );
        Assert.Equal(With(OfUser(Ann), OfUser(Cem)), Recalled());
        Assert.Equal(With(OfUser(Ann), OfUser(Cem), OfGroup(Ann)), After(Root, "user disable ann"));
    }

    [Fact]
    public void A_setting_or_a_share_with_a_system_group_recalls_the_rights_of_everybody()
    {
        Instance.Set(VidBook.Section, $"{Bob}:root", "true");
        Assert.Equal(With(Everybody), Recalled());

        _system = UserBook.Parse("", $"lab:x:{Gid}:dan");
        Assert.Equal(With(Everybody), After(Ann, $"share add {Top} --with=lab"));
    }

    [Fact]
    public void A_mount_depends_on_every_user_in_its_lineage_and_with_a_link_on_all_users()
    {
        var ann = new VirtualIdentity(new Caller(Ann, Gid), "ann", "host", Proof.Password)
        {
            Lineage = Lineage.Join(Lineage.OfUser(Cem), "password:a"),
        };

        Assert.Equal([Everybody, OfUser(Ann), OfUser(Cem), OfGroup(Gid)], LeaseOperation.RightsOf(ann).Order());
        Assert.Empty(LeaseOperation.RightsOf(ann with { Link = "share" }));
    }

    private static List<ulong> With(params ulong[] leases) => [.. leases.Append(LeaseProtocol.Configuration).Order()];

    private List<ulong> After(uint uid, string command)
    {
        _lab.Run(uid, command);
        return Recalled();
    }

    private List<ulong> Recalled()
    {
        var affected = new AffectedRights(Instance.State, VidBook.Usual, _system, _lab.Eos.Now);
        affected.Add(new InstanceProtocol.Published(Instance.State) { Edits = Instance.LastEdits });
        return [.. affected.Leases.Order()];
    }
}
