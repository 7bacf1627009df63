using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests chunks, stored headers, and unusual names and times. Each test has its own users.</summary>
public sealed class NextcloudContentsTests(NextcloudSite site) : IClassFixture<NextcloudSite>
{
    [NextcloudFact]
    public Task The_chunks_of_virtual_files_are_joined_under_the_conditions_of_a_put() =>
        site.RunAsync(
            """
            enroll ann; F=/remote.php/dav/files/ann/home/film
            up() { dav ann "/remote.php/dav/uploads/ann/$2" -X "$1" -A mirall/34 -H "Destination: $DAV$F" "${@:3}"; }
            send() { up MKCOL $1; up PUT $1/1 -d $2; up PUT $1/2 -d $3; }
            join() { up MOVE $1/.file -H 'Overwrite: T' -H 'OC-Total-Length: 6' "${@:2}"; }
            fails 401 web -X MKCOL $DAV/remote.php/dav/uploads/ann/a_1
            fails 404 up PROPFIND a_1 -H 'Depth: 0'
            send a_1 abc def; has getcontentlength "$(up PROPFIND a_1 -H 'Depth: 1')"
            id=$(join a_1 -H 'X-OC-MTime: 1000000000.25' -D - | grep -ioP '^oc-fileid: \K\d+')
            is "abcdef $id" "$(dav ann $F) $(property ann home/film oc:id)"
            has 1000000000 "$(field ann film mtime)"

            send b ghi jkl; fails 412 join b
            send c ghi jkl; fails 412 join c -H "If: <$F> ([\"1:2\"])"
            send d ghi jk; fails 400 join d -H "If: <$F> ([$(property ann home/film getetag)])"
            send e ghi jkl; join e -H "If: <$F> ([$(property ann home/film getetag)])"
            is "ghijkl $id film" "$(dav ann $F) $(property ann home/film oc:id) $(binned ann)"
            is 0 "$(as ann eos ls -a /eos/dev/home/ann | grep -c chunks || true)"
            """
        );

    [NextcloudFact]
    public Task Chunks_use_the_quota_of_their_team_and_are_removed_when_the_upload_begins_again() =>
        site.RunAsync(
            """
            enroll bob; admin team add lab bob; soon property bob teams/lab getetag
            up() { dav bob "/remote.php/dav/uploads/bob/$2" -X "$1" "${@:3}"; }
            to="Destination: /remote.php/webdav/teams/lab"
            send() { up MKCOL $1 -H "$to/$2"; up PUT $1/1 -d abc -H "$to/$2"; }
            uploads() { as bob eos ls -a /eos/dev/teams/lab | grep -c chunks || true; }
            send 1 f; send 2 g; send 3 f
            is 2 "$(uploads)"; fails 404 up PROPFIND 1

            up PROPFIND 2; up DELETE 2; up DELETE 3
            is '0 ' "$(uploads) $(binned bob)"
            """
        );

    [NextcloudFact]
    public Task A_large_file_may_have_the_longest_name() =>
        site.RunAsync(
            """
            enroll cem; name=$(printf 'n%.0s' {1..254}) # The client ignores longer ones.
            export OWNCLOUD_{,MIN_,MAX_}CHUNK_SIZE=1000000
            synced cem-1; head -c 3000000 /dev/urandom >cem-1/home/$name; synced cem-1
            dav cem /my/home/$name | cmp - cem-1/home/$name

            for part in 0 1; do dav cem /my/home/o${name:1}-chunking-7-2-$part -X PUT -d $part -H 'OC-Chunked: 1'; done
            is 01 "$(dav cem /my/home/o${name:1})"
            """
        );

    [NextcloudFact]
    public Task A_laptop_gets_the_stored_bytes_whatever_their_encoding_and_time() =>
        site.RunAsync(
            """
            enroll dan; H=/eos/dev/home/dan; seq 1000 | gzip >packed
            dav dan $H/table.csv -T packed -H 'Content-Encoding: gzip'
            dav dan $H/early -T packed -H 'X-OC-Mtime: 0'; dav dan $H/late -T packed -H 'X-OC-Mtime: 4294967295'
            soon eval 'synced dan-1; ls dan-1/home/{table.csv,early,late}'
            for name in table.csv early late; do cmp packed dan-1/home/$name; done
            soon is_idle dan-1

            dav dan /my/home/table.csv --compressed | cmp - packed
            is 1000 "$(dav dan $H/table.csv --compressed | wc -l)"
            """
        );

    [NextcloudFact]
    public Task Files_and_folders_with_reserved_names_stay_on_the_laptop_with_an_error() =>
        site.RunAsync(
            """
            enroll eva; synced eva-1
            save 'eva-1/home/.sys.a#.file' one; save 'eva-1/home/.sys.a#.folder/f' two
            try_sync eva-1 || true; has 'rename it' "$(cat eva-1.log)"
            for _ in 1 2 3; do sleep 2; try_sync eva-1 || true; done
            is 'one two' "$(cat eva-1/home/.sys.a*file eva-1/home/.sys.a*folder/f | xargs)"
            """
        );
}
