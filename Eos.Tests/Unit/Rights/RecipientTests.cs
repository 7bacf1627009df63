using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests the everyday work of Cem, with whom Ann has shared a directory for writing.</summary>
public sealed class RecipientTests
{
    private const string Home = $"{Homes}/ann",
        Way = $"{Home}/way",
        Top = $"{Way}/top";

    private readonly LabInMemory _lab = new();

    public RecipientTests()
    {
        _lab.Mkdir(Ann, Way);
        _lab.Mkdir(Ann, Top);
        _lab.Put(Ann, $"{Top}/f");
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
    }

    private NamespaceInMemory Memory => _lab.Eos;

    [Fact]
    public void The_way_to_a_share_can_be_entered_but_not_read()
    {
        const MountProtocol.Rights enter = MountProtocol.Rights.Enter;

        Assert.All([Home, Way], path =>
        {
            Assert.IsType<Status>(Memory.Do(h => new MountProtocol.Look(h, path, enter), Cem));
            Assert.IsType<Refused>(Memory.Do(h => new MountProtocol.Look(h, path, enter), Bob));
            Assert.IsType<Refused>(Memory.Do(h => new MountProtocol.Look(h, path, MountProtocol.Rights.Read), Cem));
        });
        Assert.IsType<Refused>(Memory.Do(h => new MountProtocol.Look(h, $"{Homes}/bob", enter), Cem));
        Assert.All([Way, Top], path =>
            Assert.Equal(Errno.Exists, Memory.Refusal(h => new MakeDirectory(h, path, false, null), Cem))
        );
        Memory.Must(h => new MakeDirectory(h, $"{Top}/a/b", true, null), Cem);
    }

    [Fact]
    public void Only_its_recipient_can_leave_a_share_which_ends_it()
    {
        var id = _lab.Run(Cem, "share ls").Records[0]["id"];
        Assert.All([Ann, Bob], uid => Assert.Equal(Errno.NoEntry, _lab.Fails(uid, $"share leave {id}")));

        _lab.Run(Cem, $"share leave {id}");

        Assert.False(_lab.Reads(Cem, $"{Top}/f"));
        Assert.Empty(_lab.Run(Ann, "share ls").Records);
    }

    [Fact]
    public void A_share_with_a_team_stays_for_the_other_members()
    {
        const string file = $"{Homes}/cem/f";
        _lab.Put(Cem, file);
        _lab.Run(Cem, $"share add {file} --with=lab");
        Memory.Format = Levels.SharesFormat;
        Assert.Equal(Errno.NotSupported, _lab.Fails(Bob, $"share leave {file}"));
        Memory.Format = Levels.LeftSharesFormat;

        _lab.Run(Bob, $"share leave {file}");

        Assert.Equal((true, false), (_lab.Reads(Ann, file), _lab.Reads(Bob, file)));
        Assert.Empty(_lab.Run(Bob, "share ls").Records);
        _lab.Run(Cem, $"share rm {file}");
        Assert.Empty(Memory.Instance.State.Section(ShareTable.LeftSection));
    }

    [Fact]
    public void A_share_in_a_team_does_not_resume_when_its_owner_rejoins()
    {
        _lab.Put(Bob, $"{Lab}/f");
        _lab.Run(Ann, $"share add {Lab}/f --with=cem");
        _lab.Run(Root, "team join lab ann");
        Assert.True(_lab.Reads(Cem, $"{Lab}/f"));
        _lab.Run(Root, "team leave lab ann");

        var joined = _lab.Run(Root, "team join lab ann");

        Assert.Equal($"note: ann's share of {Lab}/f with cem has ended", joined.Lines[^1]);
        Assert.Equal((false, true), (_lab.Reads(Cem, $"{Lab}/f"), _lab.Reads(Cem, $"{Top}/f")));
    }

    [Fact]
    public void Removing_a_user_lists_her_shares() =>
        Assert.Contains(_lab.Run(Root, "user rm ann --to=bob").Lines, line =>
            line.EndsWith($"ann's share of {Top} with cem has ended", StringComparison.Ordinal)
        );

    [Theory]
    [InlineData($"{Home}/d")]
    [InlineData($"{Lab}/d")]
    public void A_recipient_lists_and_restores_his_own_deletions_while_the_share_lasts(string shared)
    {
        _lab.Mkdir(Ann, shared);
        _lab.Put(Ann, $"{shared}/a");
        _lab.Put(Ann, $"{shared}/b");
        _lab.Run(Ann, $"share add {shared} --with=cem --write");
        var own = _lab.Remove(Cem, $"{shared}/a");
        var other = _lab.Remove(Ann, $"{shared}/b");

        Assert.Equal([$"{shared}/a"], _lab.Listed(Cem));
        Assert.IsType<Refused>(_lab.Try(Cem, $"recycle purge --key={own}"));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Cem, $"recycle restore {other}"));
        _lab.Run(Cem, $"recycle restore {own}");

        own = _lab.Remove(Cem, $"{shared}/a");
        _lab.Run(Ann, $"share rm {shared}");
        Assert.IsType<Refused>(_lab.Try(Cem, $"recycle restore {own}"));
        Assert.DoesNotContain($"{Lab}/d/a", _lab.Listed(Cem));
    }

    [Fact]
    public void The_checksum_of_a_private_file_is_hidden()
    {
        const string path = $"{Top}/f";
        var real = ChecksumsFor(Ann);
        Assert.DoesNotContain(Checksum.None, real);
        Assert.Equal(real, ChecksumsFor(Cem));

        _lab.Chmod(path, "600");

        Assert.Equal(real, ChecksumsFor(Ann));
        Assert.All(ChecksumsFor(Cem), shown => Assert.Equal(Checksum.None, shown));

        Checksum[] ChecksumsFor(uint uid) =>
            [
                ((Status)Memory.Do(h => new Stat(h, path), uid)).Entry.Checksum,
                ((Status)Memory.Do(h => new MountProtocol.Look(h, path, default), uid)).Entry.Checksum,
                ((Listing)Memory.Do(h => new List(h, Top, "", true), uid)).Entries[0].Checksum,
                ((Listing)Memory.Do(h => new List(h, path, "", true), uid)).Entries[0].Checksum,
                ((FileInformation)Memory.Do(h => new Inform(h, path), uid)).File.Content.Checksum,
            ];
    }

    [Theory]
    [InlineData(Ann, "700", false)]
    [InlineData(Ann, "755", true)]
    [InlineData(Cem, "700", true)]
    public void A_recipient_cannot_rename_the_private_folder_of_another(uint owner, string mode, bool isAllowed)
    {
        _lab.Mkdir(owner, $"{Top}/d", mode);

        Assert.Equal(isAllowed, Memory.Do(h => new Rename(h, $"{Top}/d", $"{Top}/e", false), Cem) is Done);
    }

    [Theory]
    [InlineData("d")]
    [InlineData("d/large")]
    public void A_move_into_a_share_must_fit_its_quota(string name)
    {
        _lab.Mkdir(Cem, $"{Homes}/cem/d");
        Memory.Put($"{Homes}/cem/d/large", Cem, size: 5000);
        _lab.Put(Cem, $"{Homes}/cem/small");
        _lab.Run(Root, $"quota set --g=99 --v=1000 --p={Home}");
        Memory.Settle();

        var error = Memory.Refusal(h => new Rename(h, $"{Homes}/cem/{name}", $"{Top}/moved", false), Cem);

        Assert.Equal(Errno.QuotaExceeded, error);
        Memory.Must(h => new Rename(h, $"{Homes}/cem/small", $"{Top}/moved", false), Cem);
    }

    [Fact]
    public void The_lock_of_a_former_recipient_ends_within_three_minutes()
    {
        var held = new WriteLock("id", Memory.Now.Seconds + WriteLock.MaxSeconds, false, false, $"{Top}/f", "");
        var attributes = NoOptions.Add(held.Key, held.Text);
        Memory.Must(h => new ChangeAttributes(h, $"{Top}/f", attributes, "", false), Cem);
        _lab.Run(Ann, $"share rm {Top}");
        Assert.Equal(Errno.Busy, Memory.Refusal(h => new RemoveFile(h, $"{Top}/f"), Ann));

        Memory.Now += TimeSpan.FromMinutes(3);

        Assert.IsType<Refused>(Memory.Do(h => new ChangeAttributes(h, $"{Top}/f", attributes, "", false), Cem));
        _lab.Put(Ann, $"{Top}/f");
    }
}
