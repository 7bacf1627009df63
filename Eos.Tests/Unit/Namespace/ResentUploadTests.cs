using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Namespace;

/// <summary>Tests uploads that are opened again because the response to an earlier attempt was lost.</summary>
public sealed class ResentUploadTests
{
    private const string F = "/eos/dev/d/f";

    private readonly NamespaceInMemory _eos = new();

    public ResentUploadTests()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1ff));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/e", false, 0x1ff));
    }

    [Theory]
    [InlineData("appended")]
    [InlineData("renamed")]
    [InlineData("moved")]
    [InlineData("replaced")]
    [InlineData("removed")]
    public void A_stored_upload_is_not_opened_again(string fate)
    {
        var first = Open(Opening.Transfer);
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(first, 3));
        if (fate == "appended")
            _eos.Commit(Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F))), 4);
        else if (fate == "replaced")
            _eos.Put(F);
        else if (fate == "removed")
            _eos.Must(h => new RemoveFile(h, F));
        else
            _eos.Must(h => new Rename(h, F, fate == "moved" ? "/eos/dev/e/g" : "/eos/dev/d/g", false));

        var refusal = Assert.IsType<Refused>(Resend(first));

        Assert.Equal(ErrorReason.AlreadyStored, refusal.Reason);
    }

    [Fact]
    public void An_upload_that_is_not_stored_is_opened_again_and_cannot_commit_late()
    {
        var first = Open(Opening.Transfer);

        var second = Assert.IsType<Redirect>(Resend(first));

        Assert.IsType<FstProtocol.CommitRefused>(_eos.Commit(first, 3));
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(second, 3));
    }

    [Fact]
    public void A_handle_knows_the_file_that_a_resend_may_replace()
    {
        _eos.Put(F);
        var old = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, F))).File.Id;

        var terms = SignedCapability.Peek(Open(Opening.HandleAllOrNothing).Capability)!.Handle!;

        Assert.Equal(old, terms.Replaces);
    }

    private Redirect Open(Opening opening) =>
        Assert.IsType<Redirect>(
            _eos.Do(h => new OpenWrite(h, F, null, true, null) { Intent = new() { Opening = opening } })
        );

    private IFinal Resend(Redirect first) =>
        _eos.Do(h => new OpenWrite(h, F, null, true, null)
        {
            Earlier = new()
            {
                IsConcurrent = true,
                Abandons = first.Capability,
                Resends = first.File,
            },
        });
}
