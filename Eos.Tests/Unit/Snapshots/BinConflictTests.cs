using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Tests restores from the bin to a name that is in use. A file's size stands for its contents.</summary>
public sealed class BinConflictTests
{
    private const string Top = $"{Homes}/ann/top",
        Doc = $"{Top}/a.txt",
        Copy = $"{Top}/a (restored).txt";

    private readonly LabInMemory _lab = new();

    public BinConflictTests()
    {
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Mkdir(Ann, Top);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData("replace", Doc)]
    [InlineData("force", Doc)]
    [InlineData("keep-both", Copy)]
    public void Old_contents_stay_closed_to_a_link_if_the_file_has_been_made_private(string option, string path)
    {
        var token = _lab.TokenOfLink(_lab.Run(Ann, $"share add {Top} --link").Records[0]["url"]!);
        Eos.Put(Doc, Ann, size: 1);
        _lab.Run(Ann, $"recycle keep {Doc}");
        Eos.Put(Doc, Ann, size: 2);
        _lab.Run(Ann, $"share close {Doc}");
        var key = Assert.Single(_lab.Run(Ann, "recycle ls").Records)["restore-key"];
        Assert.Equal(Errno.Exists, _lab.Fails(Ann, $"recycle restore {key}"));

        _lab.Run(Ann, $"recycle restore {key} --{option}");

        Assert.Equal(1ul, SizeOf(path));
        Assert.All(Eos.Ls(Top), name => Assert.False(_lab.Reads(token, $"{Top}/{name}")));
    }

    [Theory]
    [InlineData("force", Doc)]
    [InlineData("keep-both", Copy)]
    public void The_share_of_a_deleted_file_does_not_open_it_beside_one_that_is_not_shared(string option, string path)
    {
        Eos.Put(Doc, Ann, size: 1);
        _lab.Run(Ann, $"share add {Doc} --with=cem");
        var key = _lab.Remove(Ann, Doc);
        Eos.Now += TimeSpan.FromMinutes(1);
        Eos.Put(Doc, Ann, size: 2);

        var lines = _lab.Run(Ann, $"recycle restore {key} --{option}").Lines;

        Assert.Contains(lines, line => line.Contains("its shares and links do not return"));
        Assert.Equal((1ul, false), (SizeOf(path), _lab.Reads(Cem, path)));
    }

    [Fact]
    public void Private_contents_that_replace_an_open_file_stay_private()
    {
        _lab.Put(Ann, $"{Lab}/f", "600");
        var key = _lab.Remove(Ann, $"{Lab}/f");
        _lab.Put(Ann, $"{Lab}/f");

        _lab.Run(Ann, $"recycle restore {key} --replace");

        Assert.False(_lab.Reads(Bob, $"{Lab}/f"));
    }

    [Theory]
    [InlineData("replace", "a.txt", new ulong[] { 1, 3 })]
    [InlineData("keep-both", "a (restored).txt", new ulong[] { 1 })]
    [InlineData("force", "a.txt", new ulong[] { 1 })]
    public void A_file_returns_with_its_versions(string option, string name, ulong[] sizes)
    {
        var key = RemoveVersioned();
        Eos.Put(Doc, Ann, size: 3);
        Eos.Now += TimeSpan.FromSeconds(2);
        Eos.Put(Doc, Ann, size: 4);

        _lab.Run(Ann, $"recycle restore {key} --{option}");

        var versions = $"{Top}/{HiddenNames.VersionsOf(name)}";
        Assert.Equal(2ul, SizeOf($"{Top}/{name}"));
        Assert.Equal(sizes, Eos.Ls(versions).Select(version => SizeOf($"{versions}/{version}")).Order());
        Assert.Equal(option == "replace" ? [Doc] : [], _lab.Listed(Ann));
    }

    [Fact]
    public void The_purge_of_a_file_takes_its_versions()
    {
        _lab.Run(Ann, $"recycle purge --key={RemoveVersioned()}");

        Assert.Empty(_lab.Listed(Ann));
    }

    [Theory]
    [InlineData("replace", false)]
    [InlineData("replace", true)]
    [InlineData("keep-both", false)]
    [InlineData("keep-both", true)]
    public void A_folder_returns_whole_and_the_one_that_had_its_name_is_kept(string option, bool isOnMount)
    {
        const string folder = $"{Top}/d.1";
        _lab.Mkdir(Ann, folder);
        _lab.Put(Ann, $"{folder}/old");
        var key = isOnMount ? _lab.RemoveAsOnMount(Ann, folder) : _lab.Remove(Ann, folder);
        _lab.Mkdir(Ann, folder);
        _lab.Put(Ann, $"{folder}/newer");
        Eos.Now += TimeSpan.FromMinutes(2);

        _lab.Run(Ann, $"recycle restore {key} --{option}");

        Eos.ClearPathCache();
        Assert.Equal(["old"], Eos.Ls(option == "replace" ? folder : $"{folder} (restored)"));
        Assert.Equal(option == "replace" ? [folder] : [], _lab.Listed(Ann));
        Assert.Equal([option == "replace" ? "old" : "newer"], Eos.Ls(folder));
    }

    [Fact]
    public void A_replacement_that_is_interrupted_at_any_step_loses_neither_file_and_can_be_retried()
    {
        for (var (step, isDone) = (0, false); !isDone; step++)
        {
            var path = $"{Top}/{step}";
            Eos.Put(path, Ann, size: 1);
            var key = _lab.Remove(Ann, path);
            Eos.Put(path, Ann, size: 2);
            var request = Request(Eos.Head(Ann), $"recycle restore {key} --replace");

            isDone = Eos.DoUntil(request, step) is not null;
            Eos.Heal();
            Eos.AddFilesystem(1);
            var answer = Eos.Do(request);
            if (answer is Refused { Why: Errno.Busy }) // The interrupted move has been aborted.
                answer = _lab.Try(Ann, $"recycle restore {key} --replace");

            Assert.True(answer is Report, $"after {step} messages: {answer}");
            Assert.Equal(1ul, SizeOf(path));
            Assert.Equal("2", _lab.Run(Ann, "recycle ls").Records.Single(item => item["restore-path"] == path)["size"]);
            Assert.DoesNotContain(Eos.Ls(Top), name => name.Contains("restored"));
        }
    }

    [Fact]
    public void The_retry_of_an_interrupted_replacement_gives_the_file_its_versions()
    {
        Eos.Must(head => new ChangeAttributes(head, Top, NoOptions.Add("sys.versioning", "5"), "", false));
        Eos.ClearPathCache();
        for (var (step, isDone) = (0, false); !isDone; step++)
        {
            var (path, versions) = ($"{Top}/{step}", $"{Top}/{HiddenNames.VersionsOf($"{step}")}");
            Eos.Put(path, Ann, size: 1);
            Eos.Put(path, Ann, size: 2);
            var command = $"recycle restore {_lab.Remove(Ann, path)} --replace";
            Eos.Put(path, Ann, size: 3);
            var request = Request(Eos.Head(Ann), command);

            isDone = Eos.DoUntil(request, step) is not null;
            Eos.Heal();
            Eos.AddFilesystem(1);
            if (Eos.Do(request) is Refused { Why: Errno.Busy }) // The interrupted move has been aborted.
                _lab.Run(Ann, command);

            Assert.Equal(2ul, SizeOf(path));
            Assert.True(Eos.Ls(versions).Any(name => SizeOf($"{versions}/{name}") == 1), $"after {step} messages");
        }
    }

    [Theory]
    [InlineData("a.tar.gz", false, 1, "a.tar (restored).gz")]
    [InlineData(".bashrc", false, 2, ".bashrc (restored 2)")]
    [InlineData("v1.2", true, 1, "v1.2 (restored)")]
    public void A_copy_keeps_the_extension_of_a_file(string name, bool isDirectory, int number, string copy) =>
        Assert.Equal(copy, RestoredNames.OfCopy(name, isDirectory, number));

    [Fact]
    public void The_copy_of_the_longest_name_is_valid_and_can_have_versions()
    {
        var copy = RestoredNames.OfCopy(string.Concat(Enumerable.Repeat("😀", 62)) + ".txt", false, 1000);

        Assert.EndsWith("😀 (restored 1000).txt", copy);
        Assert.Null(EosPath.CheckName(HiddenNames.VersionsOf(copy)));
    }

    [Fact]
    public void A_forced_restore_shortens_the_longest_name_of_an_existing_file()
    {
        var path = $"{Top}/{new string('n', 255)}";
        Eos.Put(path, Ann, size: 1);
        var key = _lab.Remove(Ann, path);
        Eos.Put(path, Ann, size: 2);

        _lab.Run(Ann, $"recycle restore {key} --force");

        Assert.Equal([2ul, 1ul], Eos.Ls(Top).Select(name => SizeOf($"{Top}/{name}")));
    }

    /// <summary>Removes a file of 2 bytes with a version of 1 byte, and returns its key.</summary>
    private string RemoveVersioned()
    {
        Eos.Must(head => new ChangeAttributes(head, Top, NoOptions.Add("sys.versioning", "5"), "", false));
        Eos.ClearPathCache();
        Eos.Put(Doc, Ann, size: 1);
        Eos.Put(Doc, Ann, size: 2);
        return _lab.Remove(Ann, Doc);
    }

    private ulong SizeOf(string path) =>
        Assert.IsType<FileInformation>(Eos.Do(head => new Inform(head, path))).File.Content.Size;
}
