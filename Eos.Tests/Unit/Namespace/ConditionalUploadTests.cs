using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Namespace;

/// <summary>Tests uploads and removals that may affect only the contents that their client has seen.</summary>
public sealed class ConditionalUploadTests
{
    private const string F = "/eos/dev/d/f";

    private readonly NamespaceInMemory _eos = new();
    private readonly PutOptions _options;

    public ConditionalUploadTests()
    {
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1ff));
        _eos.Put(F);
        _options = new PutOptions().Replacing(Assert.IsType<Status>(_eos.Do(h => new Stat(h, F))).Entry);
    }

    [Fact]
    public void An_unchanged_file_is_replaced() =>
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(Assert.IsType<Redirect>(Open()), 9));

    [Fact]
    public void An_update_before_the_open_fails_the_upload()
    {
        Update();

        Assert.Equal(Errno.Stale, Assert.IsType<Refused>(Open()).Why);
    }

    [Fact]
    public void An_update_after_the_open_fails_the_upload_and_its_retry()
    {
        var upload = Assert.IsType<Redirect>(Open());

        Update();

        Assert.IsType<FstProtocol.CommitRefused>(_eos.Commit(upload, 9));
        Assert.Equal(Errno.Stale, Assert.IsType<Refused>(Open()).Why);
    }

    [Fact]
    public void An_update_that_began_before_the_open_cannot_commit_during_the_upload()
    {
        var update = Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F)));

        Assert.IsType<Redirect>(Open());

        Assert.IsType<FstProtocol.CommitRefused>(_eos.Commit(update, 7));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_removal_with_the_tag_succeeds_only_without_an_update(bool updates)
    {
        if (updates)
            Update();

        var answer = _eos.Do(h => new RemoveFile(h, F) { Only = _options.Replaces, OnlyTag = _options.ReplacedTag });

        Assert.Equal(updates ? Errno.Stale : null, (answer as Refused)?.Why);
        Assert.Equal(updates, _eos.Do(h => new Stat(h, F)) is Status);
    }

    private IFinal Open() => _eos.Do(h => _options.ToConcurrentRequest(h, F, []));

    private void Update() =>
        Assert.IsType<FstProtocol.Committed>(
            _eos.Commit(Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F))), 7)
        );
}
