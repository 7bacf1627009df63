using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests open files that are affected by other machines, a quota or a small spool.</summary>
[Collection(nameof(MountCollection))]
public sealed class MountSharingTests(MountedInstance eos)
{
    private const string Calls = "python3 $REPOSITORY/Eos.Tests/Support/mount-sharing.py";

    [FuseFact]
    public Task Commands_accept_paths_on_a_mount() =>
        eos.RunAsync(
            """
            mkdir $A/d; eos recycle config --add-bin $E; echo kept > $A/d/f; ln -s $A/d short
            is "$(eos permissions who $E/d/f)" "$(eos permissions who short/f)"
            eos share add $A/d/f --with daemon > said; grep "shared $E/d/f with" said
            cd $A/d; is "success: unshared $E/d/f" "$(eos share rm f)"
            eos rm $E/d/f; eos recycle restore ./f; is kept "$(eos cat $E/d/f)"
            is "$(eos snapshot history $E/d/gone/x 2>&1 || :)" "$(eos snapshot history gone/x 2>&1 || :)"
            fails "no such file" eos permissions who $L/said
            """
        );

    [FuseFact("curl")]
    public Task Writes_to_an_open_file_that_has_become_an_S3_version_stay_in_the_spool() =>
        eos.RunAsync(
            """
            key=$(eos s3 key add | grep -oP 'AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY)=\K\S+' | paste -sd:)
            eos mkdir -p /eos/dev/s3; eos ln /eos/dev/s3/kept $E
            curl -fsS --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 -u $key -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
                -X PUT --data-binary '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>' \
                "$(eos status | grep -oPm1 ' s3=\K\S+')/kept?versioning="
            seq 50000 > $A/f; exec 3<> $A/f; echo new | eos cp -s - $E/f
            read -r first <&3; is 1 "$first"; echo $N | dd conv=fsync status=none >&3; exec 3>&-
            is new "$(eos cat $E/f)"; soon grep -rqa $N $ROOT/spool
            """
        );

    [FuseFact("python3")]
    public Task An_open_file_keeps_its_permissions() => eos.RunAsync($"{Calls} permissions");

    [FuseFact("python3", "curl")]
    public Task Another_opener_sees_buffered_writes_and_a_tailing_reader_sees_only_whole_lines() =>
        eos.RunAsync(
            $$"""
            {{Calls}} followed
            http=$(eos status | grep -oPm1 ' http=\K\S+')
            {{Calls}} recalled "curl -fsSL --noproxy '*' http://$http$E/f?authz=$TOKEN" "eos cat $E/f"
            """
        );

    [FuseFact("python3", "curl")]
    public Task Copies_versions_and_the_recycle_bin_include_buffered_writes() =>
        eos.RunAsync(
            $$"""
            key=$(eos s3 key add | grep -oP 'AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY)=\K\S+' | paste -sd:)
            export KEY=$key S3=$(eos status | grep -oPm1 ' s3=\K\S+') DAV=$(eos status | grep -oPm1 ' dav=\K\S+')
            {{Calls}} copied
            """
        );

    [FuseFact("python3")]
    public Task Appends_from_two_mounts_through_read_write_descriptors_are_whole_and_report_their_position() =>
        eos.RunAsync($"{Calls} appended");

    [FuseFact("python3")]
    public Task A_file_in_a_write_once_directory_can_be_written_until_it_is_closed() =>
        eos.RunAsync(
            """
            mkdir -m 755 $A/d; eos attr set sys.acl=u:4001:rwox $E/d; cd $A/d
            as 4001 bash -ec 'for part in 1 2 3; do echo $part | dd conv=fsync status=none; done > f'
            fails denied as 4001 sh -c 'echo 4 >> f'; is "1 2 3" "$(xargs < $B/d/f)"
            """
        );

    [FuseFact("python3")]
    public Task A_file_that_is_replaced_all_the_time_can_always_be_opened() => eos.RunAsync($"{Calls} churned");

    [FuseFact("python3")]
    public Task A_cached_name_does_not_change_link_or_lock_a_file_that_was_renamed_elsewhere() =>
        eos.RunAsync($"mkdir m; eos mount m --path $E --cache 60; {Calls} misnamed $L/m; eos umount m");

    [FuseFact("fallocate")]
    public Task A_write_beyond_the_quota_fails_and_shrinking_works() =>
        eos.RunAsync(
            """
            cd $A; as 4001 sh -c 'for f in one two three four; do head -c 200000 /dev/zero > $f; done'
            as 4001 sh -c 'echo first > notes'
            eos quota set -u 4001 -v 100k -i 100 -p $E; eos space quota default on
            trap 'eos space quota default off' EXIT
            full() { [ "$(as 4001 stat -f -c %a .)" = 0 ]; }; soon full
            fails 'quota' as 4001 bash -c 'echo second >> notes'; fails 'quota' as 4001 fallocate -l 1M notes
            as 4001 sh -ec ': > one; truncate -s 0 two; truncate -s 5 three; echo less > four'
            is "0 0 5 5 6" "$(for f in one two three four notes; do wc -c < $B/$f; done | xargs)"
            """
        );

    [FuseFact("python3")]
    public Task Writes_accepted_under_the_quota_are_stored_regardless_of_what_other_files_use() =>
        eos.RunAsync(
            $"""
            eos quota set -u 4002 -v 8M -i 100 -p $E; eos space quota default on
            trap 'eos space quota default off' EXIT
            cp $REPOSITORY/Eos.Tests/Support/mount-sharing.py .; as 4002 /usr/bin/python3 mount-sharing.py granted
            mkdir -m 777 $A/v; eos attr set sys.versioning=9 $E/v; eos quota set -u 4002 -v 8M -i 100 -p $E/v
            A=$A/v as 4002 /usr/bin/python3 mount-sharing.py versioned
            """
        );

    [FuseFact("python3")]
    public Task An_open_file_that_is_restored_from_the_recycle_bin_stores_its_writes() =>
        eos.RunAsync($"eos recycle config --add-bin $E; {Calls} restored");

    [FuseFact("python3")]
    public Task Unnamed_files_can_be_linked_and_names_can_be_exchanged() =>
        eos.RunAsync($"{Calls} unnamed; {Calls} exchanged");

    [FuseFact("python3")]
    public Task A_cached_name_does_not_open_or_truncate_a_file_that_was_renamed_elsewhere() =>
        eos.RunAsync($"mkdir m; eos mount m --path $E --cache 60; {Calls} rotated $L/m; eos umount m");

    [FuseFact("python3")]
    public Task A_small_file_can_be_read_if_it_is_removed_just_after_its_open() => eos.RunAsync($"{Calls} unread");

    [FuseFact("python3")]
    public Task Holes_are_reported_on_every_mount_until_they_are_written() => eos.RunAsync($"{Calls} sparse");

    [FuseFact("python3")]
    public Task Fallocate_does_not_truncate_data_that_another_mount_appends() => eos.RunAsync($"{Calls} allocated");

    [FuseFact("python3")]
    public Task Extended_attributes_accept_any_key_and_64_KiB_of_arbitrary_bytes() =>
        eos.RunAsync($"{Calls} attributes");

    [FuseFact("flock")]
    public Task A_new_file_has_one_id_and_writing_it_does_not_change_the_directory_mtime() =>
        eos.RunAsync(
            """
            echo one > $A/f; is $(($(stat -c %i $A/f) / 2)) "$(eos fileinfo $E/f -m | grep -oP ' fid=\K\d+')"
            touch -d @1000 $A; echo two > $A/f; is 1000 "$(stat -c %Y $B)"; is two "$(cat $B/f)"
            for _ in $(seq 20); do flock -n $A/f true; flock -n $B/f true; done
            """
        );

    [FuseFact]
    public Task A_renamed_working_directory_reports_its_new_path() =>
        eos.RunAsync(
            """
            mkdir $A/old; cd $A/old; mv $B/old $B/new; ls
            moved() { [ "$(env pwd -P)" = $A/new ]; }; soon moved
            """
        );

    [FuseFact("sqlite3")]
    public Task Only_the_journal_of_a_locked_database_skips_the_recycle_bin() =>
        eos.RunAsync(
            """
            eos recycle config --add-bin $E; cd $A
            sqlite3 db 'create table t(n); insert into t values (0)'
            for name in .f.swp 4913 db-journal; do echo text > $name; rm $name; done
            binned=$(eos recycle ls -m | grep -oP "restore-path=$E/\K\S+" | LC_ALL=C sort | xargs)
            is ".f.swp 4913 db-journal" "$binned"
            """
        );

    [FuseFact]
    public Task Vid_group_memberships_apply_to_the_users_of_a_shared_mount() =>
        eos.RunAsync(
            """
            mkdir -m 770 $A/d; chgrp 4555 $A/d; fails denied as 4003 touch $A/d/f
            eos vid set membership 4003 -gids 4555; as 4003 touch $A/d/f
            """
        );

    [FuseFact]
    public Task A_file_can_be_larger_than_the_spool() =>
        eos.RunAsync(
            """
            mkdir m spool; mount -t tmpfs -o size=2m tmpfs spool; trap 'umount -l spool' EXIT
            eos mount m --path $E --spool spool; head -c 7000000 /dev/urandom > large
            exec 3> m/other; head -c 1500000 large >&3; cp large m/f; exec 3>&-
            cmp large $B/f; is 1500000 "$(wc -c < $B/other)"; eos umount m
            """
        );

    [FuseFact("setpriv")]
    public Task Supplementary_groups_allow_chgrp_and_read_permission_opens_a_directory() =>
        eos.RunAsync(
            """
            eos mkdir $E/p; eos chmod 777 $E/p; cd $A/p
            member() { setpriv --reuid 4001 --regid 4001 --groups 4002,4003 "$@"; }
            member sh -ec 'echo text > f; chmod 6555 f; chgrp 4003 f; mkdir -m 600 d; mkdir -m 300 closed'
            fails 'not permitted' member chgrp 4004 f; fails 'not permitted' member chown 4002:4002 f
            as 4005 touch other; fails 'not permitted' member chgrp 4002 other
            is "4001 4003 555" "$(stat -c '%u %g %a' $B/p/f)"
            member sh -c 'exec < d'; fails 'Permission denied' member sh -c 'exec < closed'
            touch $B/p/d/inside # On $A, the kernel would cache the name for all users.
            fails 'Permission denied' member stat d/inside
            """
        );

    [FuseFact("fallocate")]
    public Task Names_may_contain_arbitrary_bytes_and_fallocate_sets_the_length() =>
        eos.RunAsync(
            """
            cd $A; name=$'M\xe4rz'; mkdir $name; echo text > $name/$name; ln -s $name/$name link; ln -s pid:123 number
            is "$name text $name/$name pid:123" "$(ls $B/$name) $(cat $B/link) $(readlink $B/link $B/number | xargs)"
            is text "$(eos cat $E/link)"; rm -r $B/$name
            echo start > f; fallocate -l 100000 f; fallocate -n -l 200000 f; fallocate -l 3 f
            is "100000 start" "$(wc -c < $B/f) $(head -n 1 $B/f)"; fails 'unsupported' fallocate -p -l 4096 f
            """
        );
}
