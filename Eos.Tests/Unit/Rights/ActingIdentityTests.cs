using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests requests that run by an S3 grant, for the holder of a file, or for a service.</summary>
public sealed class ActingIdentityTests
{
    private const uint Grantee = 9;
    private const string File = $"{BucketInMemory.Path}/k";

    private readonly BucketInMemory _bucket = new();

    private NamespaceInMemory Eos => _bucket.Eos;

    [Theory]
    [InlineData("READ", Errno.AccessDenied)]
    [InlineData("WRITE", null)]
    public void A_grant_allows_only_its_kind_of_action(string right, Errno? error)
    {
        _bucket.Put("k");
        _bucket.Configure(GrantRules.BucketKey, $"{Grantee}:{right}");

        Assert.Equal(error, SendByGrant(GrantRules.RightOf(right)!.Value, h => new RemoveFile(h, File)));
    }

    [Fact]
    public void A_grantee_is_bound_by_the_application_lock_of_the_owner()
    {
        _bucket.Put("k");
        _bucket.Configure(GrantRules.BucketKey, $"{Grantee}:WRITE");
        Eos.Must(h =>
            Set(h, File, LockRules.Key, $"{new LockRules.FileLock(long.MaxValue, BucketInMemory.Owner, null)}")
        );

        Assert.Equal(Errno.Busy, SendByGrant(S3Right.WRITE, h => new OpenWrite(h, File, 1, true, null)));
        Assert.IsType<Redirect>(Eos.Do(h => new OpenWrite(h, File, 1, true, null), BucketInMemory.Owner));
    }

    [Fact]
    public void A_grantee_in_a_bucket_of_root_is_not_root_and_cannot_read_private_files()
    {
        _bucket.Put("k");
        _bucket.Configure(GrantRules.BucketKey, $"{Grantee}:FULL_CONTROL");
        Eos.Must(h => new ChangeOwner(h, BucketInMemory.Path, "0", "0", false));
        Eos.Must(h => Set(h, BucketInMemory.Path, PosixRules.Key, PosixRules.Posix));
        Eos.Must(h => new ChangeMode(h, File, 0x1a0));
        Assert.Null(SendByGrant(S3Right.READ, h => new OpenRead(h, File)));

        Eos.Must(h => new ChangeMode(h, File, 0x180));

        Assert.Equal(Errno.AccessDenied, SendByGrant(S3Right.READ, h => new OpenRead(h, File)));
        Assert.Equal(Errno.NotPermitted, SendByGrant(S3Right.WRITE, h => new ChangeOwner(h, File, "9", "9", false)));
    }

    [Fact]
    public void A_directory_enforces_object_lock_against_a_command_that_has_no_request_time()
    {
        _bucket.Put("k", 1, (ObjectAttributes.LegalHold, "ON"));
        var call = new DirectoryProtocol.Call(Eos.Head().Op, 0, Caller.Root);

        var reply = Eos.Tell(new DirectoryProtocol.RemoveFile(_bucket.Record.Id, call, "k"));

        Assert.Equal(ErrorReason.ObjectLock, Assert.IsType<DirectoryProtocol.Refused>(reply).Refusal.Reason);
    }

    [Fact]
    public void A_bearer_cannot_leave_its_scope_by_replacing_the_name_of_an_open_file_with_a_link()
    {
        var world = new RightsWorld();
        const string name = $"{RightsWorld.D}/sub/new";
        Head Bearer() => Logins.WithScopes(world, RightsWorld.Owner, "storage.modify:/dev/d/sub");
        var opened = Assert.IsType<Redirect>(
            world.Eos.Do(
                new OpenWrite(Bearer(), name, null, true, null) { Intent = new() { Opening = Opening.Handle } }
            )
        );
        IFinal Commit()
        {
            var reopen = new HandleProtocol.Reopen(world.Eos.Head(), opened.Capability, opened.File, world.Eos.Now, 1);
            var holder = HandleHolder.Identify(reopen, world.Eos.Facts.SigningKeys()!).Who;
            return world.Eos.Do(Routes.FindOperation(reopen, holder, world.Eos.Facts)!.RunAsync);
        }
        Assert.IsType<Redirect>(Commit());

        Assert.IsType<Done>(world.Eos.Do(new MakeLink(Bearer(), name, $"{RightsWorld.D}/two", false)));

        Assert.Equal(Errno.AccessDenied, Assert.IsType<Refused>(Commit()).Why);
    }

    private static ChangeAttributes Set(Head head, string path, string key, string value) =>
        new(head, path, NoOptions.Add(key, value), "", false);

    /// <returns>The errno, or null on success.</returns>
    private Errno? SendByGrant(S3Right right, Func<Head, IRequest> create)
    {
        var head = Eos.Head(Grantee);
        var request = create(head with { Claim = head.Claim with { Grant = new(_bucket.At(""), right, null) } });
        var who = new VirtualIdentity(new(Grantee, Grantee), "grantee", "h", Proof.AccessKey);
        return (Eos.Do(Routes.FindOperation(request, who, Eos.Facts)!.RunAsync) as Refused)?.Why;
    }
}
