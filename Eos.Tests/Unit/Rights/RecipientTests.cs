using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Api.HoldProtocol;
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

        _lab.Run(Bob, $"share leave {file}");

        Assert.Equal((true, false), (_lab.Reads(Ann, file), _lab.Reads(Bob, file)));
        Assert.Empty(_lab.Run(Bob, "share ls").Records);
        Assert.Equal(
            "none",
            _lab.Run(Cem, $"permissions who {file}").Records.Single(row => row["with"] == "bob")["access"]
        );
        _lab.Run(Cem, $"share rm {file}");
        Assert.Empty(Memory.Instance.State.Section(ShareTable.LeftSection));
    }

    [Theory]
    [InlineData("team leave lab ann", "team join lab ann")]
    [InlineData("team leave lab ann", "team join lab ann", true)]
    [InlineData("team rm lab", "team add lab ann --gid=70003 --reuse-name")]
    [InlineData("team rm lab", "team add other ann --gid=70003")]
    public void A_share_in_a_team_does_not_resume_when_its_owner_rejoins(
        string leave,
        string join,
        bool isDisabled = false
    )
    {
        _lab.Put(Bob, $"{Lab}/f");
        _lab.Run(Ann, $"share add {Lab}/f --with=cem");
        _lab.Run(Root, "team join lab ann");
        Assert.True(_lab.Reads(Cem, $"{Lab}/f"));
        _lab.Run(Root, leave);
        if (isDisabled)
            _lab.Run(Root, "user disable ann");

        var joined = _lab.Run(Root, join);

        _lab.Run(Root, "user enable ann");
        Assert.Contains($"note: ann's share of {Lab}/f with cem has ended", joined.Lines);
        Assert.True(_lab.Reads(Ann, $"{Lab}/f"));
        Assert.Equal((false, true), (_lab.Reads(Cem, $"{Lab}/f"), _lab.Reads(Cem, $"{Top}/f")));
    }

    [Fact]
    public void Rejoining_ends_a_share_whose_entry_was_moved_to_the_team_and_deleted_there()
    {
        Memory.Must(h => new Rename(h, Top, $"{Lab}/top", false), Ann);
        var key = _lab.Remove(Bob, $"{Lab}/top");
        _lab.Run(Root, "team leave lab ann");
        _lab.Run(Root, "team join lab ann");

        _lab.Run(Bob, $"recycle restore {key}");

        Assert.Empty(_lab.Run(Ann, "share ls").Records);
    }

    [Theory]
    [InlineData("user rm ann", "user add dan --uid=70000", "")]
    [InlineData("user rm cem", "user add dan --uid=70002", "lab")]
    [InlineData("team rm lab", "team add other bob --gid=70003", "cem")]
    public void An_id_that_is_used_again_has_no_shares(string remove, string add, string remaining)
    {
        _lab.Run(Ann, $"share add {Top} --with=lab");
        _lab.Run(Root, remove);

        _lab.Run(Root, add);

        Assert.Equal(remaining, string.Join(' ', _lab.Run(Root, "share ls --all").Records.Select(row => row["with"])));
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
        var inode = ((FileInformation)Memory.Do(h => new Inform(h, path))).File.Inode;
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
                ((FileHeld)Memory.Do(h => new HoldFile(h, path, inode, HoldKind.Close, default, false), uid))
                    .Entry
                    .Checksum,
                FoundIn(Top, uid),
                FoundIn(path, uid),
            ];

        Checksum FoundIn(string top, uint uid)
        {
            Memory.Parts.Clear();
            Memory.Do(h => new Find(h, top, "", new() { Detail = FindDetail.Records, Directories = false }), uid);
            return Memory.Parts.SelectMany(part => part.Rows).Single().File!.Content.Checksum;
        }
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
    [InlineData(true, "700", false)]
    [InlineData(true, "755", true)]
    [InlineData(false, "600", false)]
    [InlineData(false, "644", true)]
    public void A_forced_restore_renames_no_private_entry(bool isDirectory, string mode, bool isAllowed)
    {
        var key = _lab.Remove(Cem, $"{Top}/f");
        if (isDirectory)
            _lab.Mkdir(Ann, $"{Top}/f", mode);
        else
            _lab.Put(Ann, $"{Top}/f", mode);

        Assert.Equal(isAllowed, _lab.Try(Cem, $"recycle restore {key} --force") is Report);
        Assert.Equal(isAllowed ? 2 : 1, ((Listing)Memory.Do(h => new List(h, Top, "", false))).Entries.Length);
    }

    [Theory]
    [InlineData("d", "--v=100")]
    [InlineData("d", "--i=3")]
    [InlineData("d/large", "--v=100")]
    public void A_move_into_a_share_must_fit_its_quota(string name, string limit)
    {
        _lab.Mkdir(Cem, $"{Homes}/cem/d");
        Memory.Put($"{Homes}/cem/d/large", Cem, size: 500);
        _lab.Put(Cem, $"{Homes}/cem/d/second");
        _lab.Put(Cem, $"{Homes}/cem/small");
        _lab.Run(Root, $"quota set --g=99 {limit} --p={Home}");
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
        _lab.Remove(Ann, $"{Top}/f");
    }
}
