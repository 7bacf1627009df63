using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>A sync client's upload turns out to be a renamed private file after it has been stored.</summary>
public sealed class ClosedUploadTests
{
    private const string Shared = $"{Homes}/ann/shared";

    private readonly LabInMemory _lab = new();

    public ClosedUploadTests()
    {
        _lab.Eos.HasRoster = true;
        _lab.Mkdir(Ann, Shared);
        _lab.Run(Ann, $"share add {Shared} --with=bob --write");
    }

    [Theory]
    [InlineData(Shared, Ann, false)]
    [InlineData(Lab, Ann, false)]
    [InlineData(Shared, Bob, true)]
    [InlineData(Lab, Bob, true)]
    public void Only_its_owner_closes_an_upload(string folder, uint closer, bool staysOpen)
    {
        var (eos, path) = (_lab.Eos, $"{folder}/new.txt");
        eos.Commit(Assert.IsType<Redirect>(eos.Do(head => new OpenWrite(head, path, 3, true, null), Ann)), 3);
        Assert.True(_lab.Reads(Bob, path));

        eos.Must(head => new ChangeMode(head, path, Modes.OwnerReadWrite) { ClosesUpload = true }, closer);
        eos.CrashDirectories();

        Assert.True(_lab.Reads(Ann, path));
        Assert.Equal(staysOpen, _lab.Reads(Bob, path));
    }
}
