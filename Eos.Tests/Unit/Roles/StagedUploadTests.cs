using Eos.Api;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Roles;

/// <summary>Tests that only its uploader gets at the data of an unfinished upload.</summary>
public sealed class StagedUploadTests
{
    private const string Older = "/eos/dev/older",
        Staged = $"{HiddenNames.Atomic}paper",
        Chunks = $"{HiddenNames.Atomic}paper.1",
        Part = $"{UploadNames.Part}0123456789abcdef0123456789abcdef0123-00001";

    private readonly LabInMemory _lab = new();

    public static TheoryData<string> Paths =>
        [
            .. from directory in new[] { Older, LabInMemory.Lab }
            from name in new[] { Staged, Part, $"{Chunks}/0" }
            select $"{directory}/{name}",
        ];

    [Theory]
    [MemberData(nameof(Paths))]
    public void Only_the_uploader_reads_staged_data(string path)
    {
        Stage(path);

        Assert.Equal((true, false, true), (_lab.Reads(Ann, path), _lab.Reads(Bob, path), _lab.Reads(Root, path)));
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public void Only_the_uploader_gives_staged_data_another_name(string path)
    {
        Stage(path);
        var name = path[..path.IndexOf(HiddenNames.Atomic, StringComparison.Ordinal)] + "taken";

        Assert.IsType<Refused>(_lab.Eos.Do(head => new MountProtocol.MakeHardLink(head, path, name), Bob));
        Assert.IsType<Refused>(_lab.Eos.Do(head => new Rename(head, path, name, false), Bob));
        _lab.Eos.Must(head => new Rename(head, path, name, false), Ann);
    }

    private void Stage(string path)
    {
        _lab.Mkdir(Root, Older, "777");
        _lab.Mkdir(Ann, $"{Older}/{Chunks}");
        _lab.Mkdir(Ann, $"{LabInMemory.Lab}/{Chunks}");
        _lab.Put(Ann, path);
    }
}
