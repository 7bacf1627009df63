using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests a mirror of a whole instance that has its own snapshots.</summary>
public sealed class MirrorBackupTests : IAsyncLifetime
{
    private readonly LongLink _sites = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _sites.DisposeAsync();

    [SiteFact("python3", "curl", "openssl")]
    public async Task A_user_restores_a_home_at_the_mirror_after_the_source_was_encrypted_and_destroyed()
    {
        await _sites.StartMirrorGuideAsync();
        await _sites.RunAsync(
            """
            cat > functions <<'END'
            a() { on site-a eos "$@"; }
            b() { on site-b eos "$@"; }
            put() { echo "$3" | $1 cp -s - "$2"; }
            END
            source functions; link 20; H=/eos/a/home
            a -r ann ann mkdir $H/ann/d; put "a -r ann ann" $H/ann/d/thesis text; put "a -r ann ann" $H/ann/gone notes
            a -r ann ann attr set user.color=red $H/ann/d/thesis; a -r ann ann ln $H/ann/link d/thesis
            put "a -r bob bob" $H/bob/diary private; put "a -r bob bob" $H/bob/binned old; a -r bob bob rm $H/bob/binned

            # The image's administrator makes the second site used only once the home has an entry.
            b user add admin --admin --uid 69999; b mkdir /eos/b/home/admin/used
            a token --path /eos/a/ --tree --owner root --expires 1d > early.token
            fails 'home/admin/used exists' b mirror add /eos/b --from https://site-a:8443 /eos/a \
                --token-file early.token --authority a.pem
            b rmdir /eos/b/home/admin/used
            """
        );
        await _sites.FollowAsync(Guide.Mirror, "Set up the mirror");
        await _sites.FollowAsync(Guide.Backup, "Keep snapshots at a second site");
        await _sites.RunAsync(
            """
            H=/eos/a/home M=/eos/b/home
            soon has private b cat $M/bob/diary; soon has text b cat $M/ann/link; soon has notes b cat $M/ann/gone
            soon has state=in-sync b mirror status -m; b snapshot create /eos/b good --lock 1d
            has 'name=good .* synced=2' b snapshot ls -m; lacks binned b find /eos/b/proc
            put a $H/ann/d/thesis evil; put a $H/ann/ransom pay; a rm $H/ann/link
            """
        );
        await _sites.FollowAsync(Guide.Runbook, "Get files back from a mirror");
        await _sites.RunAsync(
            """
            H=/eos/a/home M=/eos/b/home
            is text "$(a -r ann ann cat $H/ann/link)"; has ' ann ' a ls -l $H/ann/d/thesis; lacks ransom a ls $H/ann
            is text "$(b -r ann ann cat /eos/restored/ann/link)"
            fails errc=13 b -r bob bob cat /eos/restored/ann/link

            for path in ann/d/thesis bob/diary; do put a $H/$path encrypted; done; a rm $H/ann/gone; a rm $H/ann/link
            a -r ann ann mv $H/ann/d /eos/a/teams/physics/d
            soon has encrypted b cat /eos/b/teams/physics/d/thesis; soon has encrypted b cat $M/bob/diary
            soon lacks gone b ls $M/ann; crash site-a; rm -rf site-a site-a.disk

            b mirror promote /eos/b --force; fails locked b snapshot rm /eos/b good
            has ' 4 entries restored' b -r ann ann snapshot restore $M/ann good
            is 'text text notes' "$(b -r ann ann cat $M/ann/{d/thesis,link,gone} | xargs)"
            has red b attr get user.color $M/ann/d/thesis; has ' ann ' b ls -l $M/ann/d/thesis
            has ' 0 entries restored' b -r ann ann snapshot restore $M/ann good
            fails errc=13 b -r ann ann cat /eos/b/.snap/good/home/bob/diary
            fails errc=13 b -r ann ann snapshot restore $M/bob/diary good --to $M/ann/stolen
            fails --force b -r bob bob snapshot restore $M/bob good; is encrypted "$(b cat $M/bob/diary)"
            b -r bob bob snapshot restore $M/bob/diary good --force; is private "$(b cat $M/bob/diary)"
            """
        );
    }
}
