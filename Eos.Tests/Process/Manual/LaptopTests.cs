using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>
/// Runs the guide's rclone lines, and replays the requests of Finder and Explorer. Neither real client runs here. The
/// sequences follow the public reports named at each test.
/// </summary>
public sealed class LaptopTests(SiteNetwork site) : IClassFixture<SiteNetwork>
{
    /// <summary>The requests of the user in <c>U</c>. Paths are relative to the top folder.</summary>
    private const string Requests = """
        : >empty
        send() { dav $U "/my/$2" -X "$1" "${@:3}"; }
        put() { echo "$2" >body; dav $U "/my/$1" -T body "${@:3}"; }
        move() { send MOVE "$1" -H "Destination: https://host3:8444/my/$2" "${@:3}"; }
        lock() {
          send LOCK "$1" -H 'Timeout: Second-600' \
            -d '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>' |
            grep -o 'opaquelocktoken:[^<]*'
        }
        create() { fails 404 send PROPFIND "$1" -H 'Depth: 0'; dav $U "/my/$1" -T empty; token=$(lock "$1"); }
        unlock() { send UNLOCK "$1" -H "Lock-Token: <$token>"; }
        link() { as $U eos share add "/eos/dev/home/$U/$1" --link | grep -o 'https://\S*'; }
        binned() { as "$1" eos recycle ls -m | sed -n 's,.*restore-path=\S*/\(\S*\).*,\1,p' | sort | xargs; }
        """;

    /// <remarks>See pydio/pydio-core#581, ModeShape/modeshape#841, sabre.io/dav/clients/finder, Netatalk#357.</remarks>
    [SiteFact("curl")]
    public Task Finder_copies_and_saves_without_changing_access() =>
        RunAsync(
            """
            U=mac; enroll mac
            copy() {
              create "$1"
              echo "$2" | dav $U "/my/$1" -T - -H "X-Expected-Entity-Length: $((${#2} + 1))" -H "If: (<$token>)"
              unlock "$1"
            }
            has 'dav: 1, 2' "$(send OPTIONS '' -i | tr A-Z a-z)"
            quota='<propfind xmlns="DAV:"><prop><quota-available-bytes/><quota-used-bytes/></prop></propfind>'
            grep -P 'quota-available-bytes>[1-9]' <<<"$(send PROPFIND '' -H 'Depth: 0' -d "$quota")"
            for probe in ._. .Spotlight-V100 mach_kernel; do fails 404 send PROPFIND $probe -H 'Depth: 0'; done

            send MKCOL home/p; send MKCOL home/p/notes.rtfd
            for name in paper.docx ._paper.docx .DS_Store notes.rtfd/text; do copy home/p/$name first; done
            file=$(link p/paper.docx) folder=$(link p); as mac eos share close /eos/dev/home/mac/p/notes.rtfd
            soon web $file; soon web $folder
            is paper.docx "$(web $folder)"
            fails 404 web $folder/.DS_Store
            web "$folder?zip" | grep -a 'Entries left out of this archive: 2' >/dev/null

            T=home/p/paper.docx.sb-515b24a2-00Ug5l
            send MKCOL $T; copy $T/.~WRD0000 second
            move home/p/paper.docx $T/.~WRL0001; move $T/.~WRD0000 home/p/paper.docx
            send DELETE $T/.~WRL0001; send DELETE $T
            soon web $file; is second "$(web $file)"
            send DELETE home/p/._paper.docx; send DELETE home/p/.DS_Store
            has .~WRL0001 "$(binned mac)"; has .DS_Store "$(binned mac)"; as mac eos recycle purge --yes

            T=home/p/notes.rtfd.sb-515b24a2-11Ab5c
            send MKCOL $T; send MKCOL $T/notes.rtfd; copy $T/notes.rtfd/text second
            move $T/notes.rtfd home/p/notes.rtfd -H 'Overwrite: T'; send DELETE $T
            is second "$(send GET home/p/notes.rtfd/text)"
            fails 404 web $folder/notes.rtfd/text
            is notes.rtfd "$(binned mac)"
            """
        );

    /// <remarks>See mar10/wsgidav#112, OpenMarshal/npm-WebDAV-Server#37 and nextcloud/server#9790.</remarks>
    [SiteFact("curl")]
    public Task Explorer_copies_and_Office_saves_without_changing_access() =>
        RunAsync(
            """
            U=win; enroll win
            times='<propertyupdate xmlns="DAV:"><set><prop><Win32LastModifiedTime xmlns="urn:schemas-microsoft-com:">'
            times+='Sun, 09 Sep 2001 01:46:40 GMT</Win32LastModifiedTime></prop></set></propertyupdate>'
            copy() {
              create "$1"; dav $U "/my/$1" -I; put "$1" "$2" -H "If: (<$token>)"
              has '200 OK' "$(send PROPPATCH "$1" -H "If: (<$token>)" -d "$times")"
              unlock "$1"
            }
            dav win / -X OPTIONS; send PROPFIND '' -H 'Depth: 0'
            copy home/sheet.xlsx first
            has ' mtime=1000000000' "$(as win eos fileinfo -m /eos/dev/home/win/sheet.xlsx)"
            file=$(link sheet.xlsx); soon web $file

            copy home/~%24sheet.xlsx owner; copy home/34429E5E.tmp second
            token=$(lock home/34429E5E.tmp)
            move home/sheet.xlsx home/A9A97EC7.tmp -H 'Overwrite: F'
            move home/34429E5E.tmp home/sheet.xlsx -H 'Overwrite: F' -H "If: (<$token>)"
            send DELETE home/A9A97EC7.tmp; send DELETE home/~%24sheet.xlsx
            soon web $file; is second "$(web $file)"
            is 'A9A97EC7.tmp ~$sheet.xlsx' "$(binned win | tr ' ' '\n' | LC_ALL=C sort | xargs)"
            """
        );

    [SiteFact("curl")]
    public Task A_move_out_of_a_share_copies_and_leaves_the_original_in_the_bin_of_its_owner() =>
        RunAsync(
            """
            U=gus; enroll gus; enroll hal
            for name in rw rw/tree rw/mixed ro; do send MKCOL home/$name; done
            for name in rw/file rw/tree/f rw/mixed/open rw/mixed/closed ro/file; do
              put home/$name text -H 'X-OC-Mtime: 1000000000'
            done
            as gus eos share close /eos/dev/home/gus/rw/mixed/closed
            as gus eos share add /eos/dev/home/gus/ro --with hal
            as gus eos share add /eos/dev/home/gus/rw --with hal --write

            U=hal S=shared/gus; soon send GET $S/rw/file
            move $S/rw/file home/file; move $S/rw/tree home/tree
            is text "$(send GET home/tree/f)"
            has ' mtime=1000000000' "$(as hal eos fileinfo -m /eos/dev/home/hal/file)"
            fails 404 send GET $S/rw/file
            is 'file tree' "$(binned gus)"

            fails 403 move $S/ro/file home/read-only
            fails 404 send GET home/read-only
            has closed "$(move $S/rw/mixed home/mixed 2>&1 || true)"
            is text "$(send GET $S/rw/mixed/open)"
            fails 404 send GET home/mixed/closed
            """
        );

    [SiteFact("chromium", "node")]
    public Task The_console_shows_auxiliary_files_on_request() =>
        RunAsync(
            """
            U=ida; enroll ida; put home/.DS_Store text
            browse open:https://host1:8443/console/ type:user=ida "type:password=ida's password" \
              'click:Log in with password' 'see:This directory is empty' 'click:Show auxiliary files' see:.DS_Store
            """
        );

    [SiteFact("rclone", "fusermount")]
    public async Task Rclone_mounts_and_syncs_in_both_directions()
    {
        const string asAnn = "as ann env RCLONE_CA_CERT=/mnt/ca.pem bash -e";
        await site.RunAsync(
            $"""
            echo "ann's password" | as ann eos login '{site.Links["ann"]}'; keys ann
            as ann sh -ec 'mkdir papers; for name in a b c d; do echo $name >papers/$name; done'
            """
        );
        Assert.Matches(
            "(?s) home\n.* teams\n",
            await site.FollowAsync(Guide.Laptop, "rclone", lines =>
                $"""sed -i "s/PASSWORD/$(cat home/ann/webdav.txt)/" {lines}; as ann bash -e {lines}"""
            )
        );

        await site.FollowAsync(Guide.Laptop, "Mount", lines => $"""
                {asAnn} {lines}
                as ann sh -c 'echo mounted >drive/home/mounted'
                soon dav ann /my/home/mounted; is mounted "$(dav ann /my/home/mounted)"
                soon as ann fusermount -u drive
                """);
        await site.FollowAsync(Guide.Laptop, "Sync in both directions", lines => $"{asAnn} {lines}");
        await site.FollowAsync(Guide.Laptop, "Sync again", lines => $"""
                as ann sh -ec 'echo local >papers/local; rm papers/a'
                echo remote >remote; dav ann /my/home/papers/remote -T remote
                {asAnn} {lines}
                is 'b c d local remote' "$(echo $(as ann ls papers))"
                is 'b c d local remote' "$(echo $(dav ann /my/home/papers/))"
                has /papers/a "$(as ann eos recycle ls)"
                """);
    }

    private Task<string> RunAsync(string lines) => site.RunAsync($"{Requests}\n{lines}");
}
