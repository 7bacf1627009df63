using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests the ways in which editors save Ann's file <c>doc</c>, and what only looks like a save.</summary>
public sealed class SaveTests
{
    private const string Top = $"{Homes}/ann/top",
        Doc = $"{Top}/doc";

    private readonly LabInMemory _lab = new();

    public SaveTests()
    {
        _lab.Mkdir(Ann, Top);
        _lab.Mkdir(Ann, $"{Top}/sub");
        _lab.Put(Ann, Doc);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData("put new; mv new doc")]
    [InlineData("create new 600; chmod new 644; mv new doc")]
    [InlineData("create new 600; mv new doc; chmod doc 644")]
    [InlineData("mv doc old; create doc 644; put doc; rm old")]
    [InlineData("mv doc old; put doc")]
    [InlineData("put new; mv doc old; mv new doc")]
    public void A_share_survives_the_saves_of_every_writer_and_leaves_the_backup(string steps)
    {
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Run(Ann, $"share add {Doc} --with=cem");

        foreach (var writer in new[] { Ann, Bob, Ann })
        {
            Play(writer, steps);

            Assert.True(_lab.Reads(Cem, Doc));
            Assert.False(_lab.Reads(Cem, $"{Top}/old"));
        }
    }

    [Theory]
    [InlineData("create new 600; mv new doc")]
    [InlineData("create new 600; mv new doc; wait; chmod doc 644")]
    [InlineData("put new; wait; mv new doc")]
    [InlineData("put sub/new; mv sub/new doc")]
    [InlineData("put sub/new; mv sub/new new; mv new doc")]
    [InlineData("mv doc old; wait; put doc")]
    [InlineData("mv doc old; rm old; put doc")]
    [InlineData("mv doc sub/old; put doc")]
    [InlineData("rm doc; put doc")]
    public void A_share_passes_to_no_other_file(string steps)
    {
        _lab.Run(Ann, $"share add {Doc} --with=cem");

        Play(Ann, steps);

        Assert.False(_lab.Reads(Cem, Doc));
    }

    [Theory]
    [InlineData(Bob, "444")]
    [InlineData(Ann, "644")]
    public void Only_a_writer_passes_a_share_on_and_only_to_his_own_file(uint creator, string mode)
    {
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Run(Ann, $"share add {Doc} --with=cem");
        _lab.Chmod(Doc, mode);

        Play(creator, "put new");
        Play(Bob, "mv new doc");

        Assert.False(_lab.Reads(Cem, Doc));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_share_from_before_the_upgrade_survives_only_if_it_is_made_again(bool isRemoved)
    {
        Eos.Format = Levels.SharesFormat;
        _lab.Run(Ann, $"share add {Doc} --with=cem");
        Eos.Format = null;
        if (isRemoved)
            _lab.Run(Ann, $"share rm {Doc}");
        _lab.Run(Ann, $"share add {Doc} --with={(isRemoved ? "cem" : "bob")}");
        Assert.True(_lab.Reads(Cem, Doc));

        Play(Ann, "put new; mv new doc");

        Assert.Equal(isRemoved, _lab.Reads(Cem, Doc));
    }

    [Fact]
    public void A_share_of_the_backup_is_separate_from_that_of_the_document()
    {
        _lab.Run(Ann, $"share add {Doc} --with=cem");
        Play(Ann, "mv doc old; put doc");

        _lab.Run(Ann, $"share add {Top}/old --with=bob");

        Assert.False(_lab.Reads(Bob, Doc));
        Assert.False(_lab.Reads(Cem, $"{Top}/old"));
    }

    [Theory]
    [InlineData("put new; mv new doc")]
    [InlineData("put new; wait; mv new doc")]
    [InlineData("put sub/new; mv sub/new doc")]
    [InlineData("put sub/new; mv doc sub/old; mv sub/new doc")]
    [InlineData("put new; mv doc old; mv new doc; rm old")]
    [InlineData("put new; rm doc; mv new doc")]
    [InlineData("mv doc old; put doc; rm old")]
    public void Privacy_survives_a_save_only_by_a_protocol_without_modes(string steps)
    {
        _lab.Run(Ann, $"share add {Top} --with=cem");
        _lab.Chmod(Doc, "600");

        Play(Ann, steps, hasNoModes: true);
        Assert.Equal((true, false), (_lab.Reads(Ann, Doc), _lab.Reads(Cem, Doc)));

        Play(Ann, steps);
        Assert.True(_lab.Reads(Cem, Doc));
    }

    private void Play(uint uid, string steps, bool hasNoModes = false)
    {
        foreach (var step in steps.Split("; ").Select(one => one.Split(' ')))
        {
            if (step is ["wait"])
            {
                Eos.Now += TimeSpan.FromSeconds(31);
                continue;
            }

            var head = Eos.Head(uid);
            var claim = head.Claim with { HasNoModes = hasNoModes };
            var answer = Eos.Do(RequestFor(head with { Claim = claim }, step));
            if (answer is Redirect upload)
                Assert.IsType<FstProtocol.Committed>(Eos.Commit(upload, 3));
            else
                Assert.False(answer is Refused or Unknown, $"{step[0]}: {answer}");
        }
    }

    private static IRequest RequestFor(Head head, string[] step)
    {
        var path = $"{Top}/{step[1]}";
        return step[0] switch
        {
            "put" => new OpenWrite(head, path, 3, true, null),
            "create" => new TouchFile(head, path, true, false) { NewMode = Convert.ToUInt32(step[2], 8) },
            "chmod" => new ChangeMode(head, path, Convert.ToUInt32(step[2], 8)),
            "mv" => new Rename(head, path, $"{Top}/{step[2]}", true),
            _ => new RemoveFile(head, path),
        };
    }
}
