using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Unit.Rights.RightsWorld;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests which of the owner's permissions each macaroon activity and each token scope allows.</summary>
public sealed class ScopeTests
{
    private const uint Owner = RightsWorld.Owner;

    private static readonly Dictionary<string, Func<Head, IRequest>> Requests = new()
    {
        ["stat"] = h => new Stat(h, $"{D}/two"),
        ["list"] = h => new List(h, D, "", false),
        ["read"] = h => new OpenRead(h, $"{D}/two"),
        ["create"] = h => new OpenWrite(h, $"{D}/new", 1, true, null),
        ["replace"] = h => new OpenWrite(h, $"{D}/two", 1, true, null),
        ["update"] = h => new OpenUpdate(h, $"{D}/sub/g"),
        ["truncate"] = h => new TouchFile(h, $"{D}/two", true, true),
        ["mkdir"] = h => new MakeDirectory(h, $"{D}/new", false, null),
        ["rename"] = h => new Rename(h, $"{D}/two", $"{D}/new", true),
        ["displace"] = h => new Rename(h, $"{D}/two", $"{D}/f", true),
        ["remove"] = h => new RemoveFile(h, $"{D}/two"),
        ["stage"] = h => new WorkflowProtocol.Prepare(h, $"{D}/two", TapeStep.Stage, "request"),
        ["chmod"] = h => new ChangeMode(h, $"{D}/two", 0x180),
    };

    private readonly RightsWorld _world = new();

    [Theory]
    [InlineData("READ_METADATA", "stat")]
    [InlineData("LIST", "stat list")]
    [InlineData("DOWNLOAD", "stat read")]
    [InlineData("UPLOAD", "stat create mkdir")]
    [InlineData("DELETE", "stat remove")]
    [InlineData("MANAGE", "stat mkdir rename")]
    [InlineData("UPDATE_METADATA", "stat chmod")]
    [InlineData("STAGE", "stat stage")]
    [InlineData("UPLOAD,DELETE", "stat create replace update truncate mkdir remove")]
    [InlineData("MANAGE,DELETE", "stat mkdir rename displace remove")]
    public void A_macaroon_activity_allows_only_its_requests(string activities, string allowed) =>
        Assert.Equal(allowed, Allowed(w => Bearer(w, Logins.Macaroon(w, Owner, D, $"activity:{activities}"))));

    [Theory]
    [InlineData("storage.read:/dev/d", "stat list read")]
    [InlineData("storage.stage:/dev/d", "stat stage")]
    [InlineData("read:/", "stat list read")]
    [InlineData("storage.create:/dev/d", "stat create mkdir rename")]
    [InlineData("storage.modify:/dev", "stat create replace update truncate mkdir rename displace remove chmod")]
    [InlineData("storage.create:/dev storage.modify:/dev/d/sub", "stat create update mkdir rename")]
    [InlineData("storage.read:/dev/%64/two openid", "stat read")]
    [InlineData("storage.read:/dev/d/tw storage.read storage.read:dev/d", "")]
    [InlineData("storage.read:/dev/t/../d storage.read:/dev%2Fd storage.all:/", "")]
    [InlineData("openid compute.create", "")]
    public void A_token_scope_allows_only_its_requests_under_its_path(string scope, string allowed) =>
        Assert.Equal(allowed, Allowed(w => Logins.WithScopes(w, Owner, scope)));

    [Theory]
    [InlineData("sub")]
    [InlineData("way")]
    public void A_token_cannot_move_a_file_into_a_path_where_it_has_read_access(string directory)
    {
        _world.Eos.Must(h => new MakeLink(h, $"{D}/way", "sub", false), Owner);
        var bearer = Logins.WithScopes(_world, Owner, "storage.create:/dev/d storage.read:/dev/d/sub");

        Assert.Equal(Errno.AccessDenied, ErrnoOf(new Rename(bearer, $"{D}/two", $"{D}/{directory}/two", false)));
    }

    [Fact]
    public void A_scope_with_a_trailing_slash_covers_a_directory_but_not_a_file_of_that_name()
    {
        Head Next() => Logins.WithScopes(_world, Owner, "storage.modify:/dev/d/x/");

        Assert.Equal(Errno.AccessDenied, ErrnoOf(new OpenWrite(Next(), $"{D}/x", 1, true, null)));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(new TouchFile(Next(), $"{D}/x", true, false)));
        Assert.IsType<Done>(_world.Eos.Do(new MakeDirectory(Next(), $"{D}/x", false, null)));
        Assert.IsType<Done>(_world.Eos.Do(new RemoveDirectory(Next(), $"{D}/x")));
        Assert.IsType<Done>(_world.Eos.Do(new MakeDirectory(Next(), $"{D}/x", false, null)));
        Assert.IsType<Redirect>(_world.Eos.Do(new OpenWrite(Next(), $"{D}/x/f", 1, true, null)));
    }

    [Fact]
    public void A_directory_is_renamed_with_storage_modify_or_MANAGE_but_not_with_storage_create()
    {
        var creates = Logins.WithScopes(_world, Owner, "storage.create:/dev/d");
        Assert.Equal(Errno.AccessDenied, ErrnoOf(new Rename(creates, $"{D}/sub", $"{D}/a", false)));

        var modifies = Logins.WithScopes(_world, Owner, "storage.modify:/dev/d");
        Assert.IsType<Done>(_world.Eos.Do(new Rename(modifies, $"{D}/sub", $"{D}/a", false)));

        var manages = Bearer(_world, Logins.Macaroon(_world, Owner, D, "activity:MANAGE"));
        Assert.IsType<Done>(_world.Eos.Do(new Rename(manages, $"{D}/a", $"{D}/b", false)));
    }

    [Fact]
    public void Parent_directories_of_a_scope_allow_stat_and_mkdir_but_not_listing_or_removal()
    {
        Head Next() => Logins.WithScopes(_world, Owner, "storage.read:/dev/d/a/b/f storage.modify:/dev/d/a/b/f");

        Assert.IsType<Done>(_world.Eos.Do(new MakeDirectory(Next(), $"{D}/a/b", true, null)));
        Assert.IsType<Status>(_world.Eos.Do(new Stat(Next(), $"{D}/a")));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(new MakeDirectory(Next(), $"{D}/a/c", true, null)));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(new List(Next(), $"{D}/a/b", "", false)));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(new RemoveDirectory(Next(), $"{D}/a/b")));
    }

    [Fact]
    public void A_symbolic_link_cannot_escape_a_scope_even_if_a_caveat_names_it()
    {
        var text = Logins.Macaroon(_world, Owner, $"{D}/sub");
        Assert.IsType<Done>(_world.Eos.Do(new MakeLink(Bearer(_world, text), $"{D}/sub/out", D, false)));
        var narrowed = Macaroon.Parse(text)!.With($"path:{D}/sub/out/two").Write();

        foreach (var macaroon in new[] { text, narrowed })
            Assert.Equal(Errno.AccessDenied, ErrnoOf(new OpenRead(Bearer(_world, macaroon), $"{D}/sub/out/two")));
        var mixed = Logins.WithScopes(_world, Owner, "storage.create:/dev/d storage.modify:/dev/d/sub");
        Assert.Equal(Errno.AccessDenied, ErrnoOf(new OpenWrite(mixed, $"{D}/sub/out/two", 1, true, null)));
    }

    [Fact]
    public void A_macaroon_for_a_path_through_a_symbolic_link_applies_to_the_resolved_path()
    {
        _world.Eos.Must(h => new MakeLink(h, $"{T}/link", $"{D}/sub", false), Owner);
        var text = Logins.Macaroon(_world, Owner, $"{T}/link/new");

        Assert.IsType<Redirect>(_world.Eos.Do(new OpenWrite(Bearer(_world, text), $"{T}/link/new", 1, true, null)));
        Assert.Equal(Errno.AccessDenied, ErrnoOf(new OpenRead(Bearer(_world, text), $"{T}/link/g")));
    }

    [Fact]
    public void A_token_without_a_read_scope_opens_files_write_only()
    {
        Assert.True(IsWriteOnly("storage.modify:/dev"));
        Assert.False(IsWriteOnly("storage.modify:/dev/d storage.read:/"));

        bool IsWriteOnly(string scope)
        {
            var opened = _world.Eos.Do(new OpenUpdate(Logins.WithScopes(_world, Owner, scope), $"{D}/f"));
            return Eos.Fst.SignedCapability.Peek(Assert.IsType<Redirect>(opened).Capability)!.IsWriteOnly;
        }
    }

    [Fact]
    public void A_token_holder_cannot_issue_credentials_and_is_never_root_or_a_sudoer()
    {
        var text = Logins.Macaroon(_world, Sudoer, "/");
        var head = Bearer(_world, text);
        foreach (var (noun, verb) in new[] { ("macaroon", ""), ("token", ""), ("password", "ls"), ("vid", "ls") })
            Assert.Equal(Errno.NotPermitted, ErrnoOf(new Administer(Bearer(_world, text), noun, verb, [D], NoOptions)));

        Assert.False(Identify(head.Claim).Who.IsSudoer);
        Assert.Equal(Errno.NotPermitted, Identify(head.Claim with { RoleUid = Owner }).Refusal?.Why);
        Assert.Equal(Errno.NotPermitted, Identify(Logins.WithScopes(_world, 0, "read:/").Claim).Refusal?.Why);
    }

    [Fact]
    public void A_macaroon_is_rejected_after_expiry_a_generation_change_or_the_removal_of_its_key()
    {
        var text = Logins.Macaroon(_world, Owner, D);
        var now = _world.Eos.Now;
        var old = _world.Eos.Facts.SigningKeys()!.Current;
        var fresh = old with { Id = old.Id + 1, Secret = [.. old.Secret.Select(one => (byte)~one)] };

        Assert.Null(MacaroonRules.Open(text, new(fresh, old), 1, now + TimeSpan.FromSeconds(59)).Refusal);
        Assert.Equal(Errno.NotPermitted, MacaroonRules.Open(text, new(fresh, null), 1, now).Refusal?.Why);
        Assert.Equal(Errno.AccessDenied, MacaroonRules.Open(text, new(old, null), 2, now).Refusal?.Why);
        var later = Macaroon.Parse(text)!.With("before:2999-01-01T00:00:00Z").Write();
        var end = now + TimeSpan.FromSeconds(60);
        Assert.Equal(Errno.KeyExpired, MacaroonRules.Open(later, new(old, null), 1, end).Refusal?.Why);
    }

    [Fact]
    public void A_password_is_valid_only_for_its_user_and_only_until_it_is_removed()
    {
        var claim = Logins.By("password", _world, Owner).Claim;
        var password = claim.Login.Split(':')[1];
        Administer Removal(uint uid) => new(_world.As(uid), "password", "rm", [Passwords.IdOf(password)], NoOptions);

        Assert.Equal((Owner, "password"), (Identify(claim).Who.Uid, Identify(claim).Who.Protocol));
        foreach (var wrong in new[] { $"{Stranger}:{password}", claim.Login + "0", password })
            Assert.Equal(Errno.AccessDenied, Identify(claim with { Login = wrong }).Refusal?.Why);
        var byPassword = new Administer(Logins.AtEndpoint(_world, claim), "password", "ls", [], NoOptions);
        Assert.Equal(Errno.NotPermitted, ErrnoOf(byPassword));
        Assert.Equal(Errno.NoEntry, ErrnoOf(Removal(Stranger)));
        Assert.IsType<Report>(_world.Eos.Do(Removal(Owner)));
        Assert.Equal(Errno.AccessDenied, Identify(claim).Refusal?.Why);
    }

    [Fact]
    public void A_user_can_have_at_most_16_passwords_and_cannot_create_any_for_other_users()
    {
        for (var count = 0; count < 16; count++)
            Logins.By("password", _world, Owner);
        var options = NoOptions.Add("id", new string('0', 12)).Add("digest", new string('0', 64));

        Assert.Equal(Errno.QuotaExceeded, ErrnoOf(new Administer(_world.As(Owner), "password", "new", ["x"], options)));
        var forOther = new Administer(_world.As(Sudoer), "password", "new", ["x"], options.Add("user", "8"));
        Assert.Equal(Errno.NotPermitted, ErrnoOf(forOther));
        var listed = _world.Eos.Do(new Administer(_world.As(Stranger), "password", "ls", [], NoOptions));
        Assert.Empty(Assert.IsType<Report>(listed).Records);
    }

    private static string Allowed(Func<RightsWorld, Head> bearer) =>
        string.Join(
            ' ',
            from request in Requests
            let world = WithRightToStage()
            where world.Eos.Do(request.Value(bearer(world))) is not Refused
            select request.Key
        );

    private static RightsWorld WithRightToStage()
    {
        var world = new RightsWorld();
        world.Eos.Must(h => new EditAcl(h, D, $"u:{Owner}=p", false, null));
        return world;
    }

    private static Head Bearer(RightsWorld world, string text) =>
        Logins.AtEndpoint(world, Claim.Nobody with { Token = text });

    private Errno ErrnoOf(IRequest request) => Assert.IsType<Refused>(_world.Eos.Do(request)).Why;

    private Mapped Identify(Claim claim)
    {
        var eos = _world.Eos;
        var book = VidBook.Parse(eos.Instance.State.Section(VidBook.Section));
        return ClaimRules.Identify(claim, book, UserBook.Empty, eos.Facts.SigningKeys()!, eos.Facts);
    }
}
