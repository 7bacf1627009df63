using static Eos.Tests.Support.ProtobufMessage;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Sample EOS client requests (query or protobuf) and their expected shell-quoted arguments.</summary>
internal static class CommandRows
{
    public static readonly (string Query, string Arguments)[] Keyed =
    [
        (
            "mgm.cmd=ls&mgm.path=%2Feos%2Fa%20b%26c%25%C3%BC&eos.encodepath=1&mgm.option=-l-a-n",
            @"ls -l -a -n -- /eos/a\ b&c%ü"
        ),
        ("mgm.cmd=ls&mgm.option=-N&mgm.path=/eos/a#AND#b%20", "ls -N -- /eos/a&b%20"),
        ("mgm.cmd=ls&mgm.path=/eos/a&b=c&mgm.option=l", "ls -l -- /eos/a&b=c"),
        ("mgm.cmd=cd&mgm.path=/eos/dev/&mgm.option=s", "ls -d -s -- /eos/dev/"),
        ("mgm.cmd=mkdir&mgm.option=p&mgm.path=/eos/-p", "mkdir -p -- /eos/-p"),
        ("mgm.cmd=rmdir&mgm.path=/eos/a", "rmdir -- /eos/a"),
        ("mgm.cmd=rm&mgm.option=r&mgm.path=/eos/a", "rm -r --no-confirmation -- /eos/a"),
        ("mgm.cmd=attr&mgm.enc=b64&mgm.subcmd=ls&mgm.path=/eos/a", "attr ls -- /eos/a"),
        (
            "mgm.cmd=attr&mgm.enc=b64&mgm.option=rc&mgm.subcmd=set&mgm.attr.key=user.x&mgm.attr.value=base64:YSAmIGI9Yw==&mgm.path=fid:7",
            @"attr set -r -c -- user.x=a\ &\ b=c fid:7"
        ),
        ("mgm.cmd=attr&mgm.subcmd=get&mgm.attr.key=user.x&mgm.path=/eos/a", "attr get -- user.x /eos/a"),
        ("mgm.cmd=attr&mgm.subcmd=rm&mgm.attr.key=sys.attr.link&mgm.path=/eos/a", "attr rm -- sys.attr.link /eos/a"),
        ("mgm.cmd=attr&mgm.subcmd=fold&mgm.path=/eos/a", "attr fold -- /eos/a"),
        ("mgm.cmd=chmod&mgm.option=r&mgm.path=/eos/a&mgm.chmod.mode=755", "chmod -r -- 755 /eos/a"),
        ("mgm.cmd=chown&mgm.chown.option=rh&mgm.path=/eos/a&mgm.chown.owner=ann:zp", "chown -r -h -- ann:zp /eos/a"),
        ("mgm.cmd=fileinfo&mgm.path=/eos/a&mgm.file.info.option=--path--fxid-m", "fileinfo --path --fxid -m -- /eos/a"),
        ("mgm.cmd=fileinfo&mgm.path=/eos/a&mgm.file.info.option=--fullpath", "fileinfo --fullpath -- /eos/a"),
        (
            "mgm.cmd=file&mgm.subcmd=rename&mgm.path=/eos/a&mgm.file.source=/eos/a&mgm.file.target=/eos/b",
            "file rename -- /eos/a /eos/b"
        ),
        (
            "mgm.cmd=file&mgm.subcmd=rename_with_symlink&mgm.file.id=7&mgm.file.source=7&mgm.file.target=/eos/b",
            "file rename_with_symlink -- fid:7 /eos/b"
        ),
        (
            "mgm.cmd=file&mgm.path=/eos/a&mgm.subcmd=symlink&mgm.file.source=/eos/a&mgm.file.target=../b&mgm.file.force=1",
            "file symlink -f -- /eos/a ../b"
        ),
        ("mgm.cmd=file&mgm.path=/eos/a&mgm.subcmd=touch&mgm.file.touch.truncate=true", "file touch -0 -- /eos/a"),
        (
            "mgm.cmd=file&mgm.path=/eos/a&mgm.subcmd=touch&mgm.file.touch.lockop=lock&mgm.file.touch.lockop.lifetime=60&mgm.file.touch.wildcard=user",
            "file touch -l -- /eos/a 60 app"
        ),
        ("mgm.cmd=file&mgm.subcmd=drop&mgm.path=/eos/a&mgm.file.fsid=3&mgm.file.force=1", "file drop -f -- /eos/a 3"),
        (
            "mgm.cmd=file&mgm.subcmd=move&mgm.file.id=7&mgm.file.sourcefsid=1&mgm.file.targetfsid=2",
            "file move -- fid:7 1 2"
        ),
        (
            "mgm.cmd=file&mgm.subcmd=replicate&mgm.path=/eos/a&mgm.file.sourcefsid=1&mgm.file.targetfsid=2",
            "file replicate -- /eos/a 1 2"
        ),
        (
            "mgm.cmd=file&mgm.subcmd=copy&mgm.path=/eos/a&mgm.file.option=fc&mgm.file.target=/eos/b",
            "file copy -f -c -- /eos/a /eos/b"
        ),
        ("mgm.cmd=file&mgm.subcmd=purge&mgm.path=/eos/a&mgm.purge.version=2", "file purge -- /eos/a 2"),
        ("mgm.cmd=file&mgm.subcmd=version&mgm.path=/eos/a&mgm.purge.version=-1", "file version -- /eos/a"),
        ("mgm.cmd=file&mgm.subcmd=versions&mgm.path=/eos/a&mgm.grab.version=1.2", "file versions -- /eos/a 1.2"),
        (
            "mgm.cmd=file&mgm.subcmd=adjustreplica&mgm.path=/eos/a&mgm.file.excludefs=4",
            "file adjustreplica --exclude-fs=4 -- /eos/a"
        ),
        (
            "mgm.cmd=file&mgm.subcmd=layout&mgm.path=/eos/a&mgm.file.layout.stripes=3",
            "file layout -stripes=3 -- /eos/a"
        ),
        ("mgm.cmd=file&mgm.subcmd=tag&mgm.path=/eos/a&mgm.file.tag.fsid=-3", "file tag -- /eos/a -3"),
        (
            "mgm.cmd=file&mgm.subcmd=verify&mgm.path=/eos/a&mgm.file.verify.filterid=3&mgm.file.commit.size=1",
            "file verify -commitsize -- /eos/a 3"
        ),
        ("mgm.cmd=who&mgm.option=cnm", "who -c -n -m"),
        ("mgm.cmd=whoami&eos.ruid=0&authz=zteos64:x&xrd.wantprot=sss", "whoami"),
        ("mgm.cmd=whoami&mgm.comment=why & how&mgm.format=json", @"-j --comment=why\ &\ how whoami"),
        ("mgm.cmd=version&mgm.option=f", "version -f"),
        ("mgm.cmd=motd", "motd"),
        ("mgm.cmd=map&mgm.subcmd=ls", "map ls"),
        ("mgm.cmd=map&mgm.subcmd=link&mgm.map.src=/a/&mgm.map.dest=/eos/a/", "map link -- /a/ /eos/a/"),
        ("mgm.cmd=map&mgm.subcmd=unlink&mgm.map.src=/a/", "map unlink -- /a/"),
        ("mgm.cmd=member&mgm.egroup=zp&mgm.egroupupdate=true", "member --update -- zp"),
        (
            "mgm.cmd=rtlog&mgm.rtlog.queue=.&mgm.rtlog.lines=10&mgm.rtlog.tag=err&mgm.rtlog.filter=a b",
            @"rtlog -- . 10 err a\ b"
        ),
        ("mgm.cmd=access&mgm.subcmd=ban&mgm.access.host=h.example.org", "access ban -- host h.example.org"),
        (
            "mgm.cmd=access&mgm.subcmd=set&mgm.access.redirect=h:1094&mgm.access.type=w",
            "access set -- redirect h:1094 w"
        ),
        (
            "mgm.cmd=access&mgm.subcmd=set&mgm.access.stall=5&mgm.access.type=rate:user:*:Open",
            "access set -- limit 5 rate:user:*:Open"
        ),
        ("mgm.cmd=access&mgm.subcmd=rm&mgm.access.stall=dummy", "access rm -- stall"),
        ("mgm.cmd=access&mgm.subcmd=ls&mgm.access.option=mn", "access ls -m -n"),
        ("mgm.cmd=vid&mgm.subcmd=ls&mgm.vid.option=n", "vid ls -n"),
        (
            "mgm.cmd=vid&mgm.subcmd=set&mgm.vid.cmd=geotag&mgm.vid.key=geotag:192.0.2&mgm.vid.geotag=ch::a",
            "vid set -- geotag 192.0.2 ch::a"
        ),
        (
            "mgm.cmd=vid&mgm.subcmd=set&mgm.vid.source.uid=ann&mgm.vid.cmd=membership&mgm.vid.key=ann:uids&mgm.vid.target.uid=1,2",
            "vid set -- membership ann -uids 1,2"
        ),
        (
            "mgm.cmd=vid&mgm.subcmd=set&mgm.vid.source.uid=ann&mgm.vid.cmd=membership&mgm.vid.key=ann:root&mgm.vid.target.sudo=false",
            "vid set -- membership ann -sudo"
        ),
        (
            "mgm.cmd=vid&mgm.subcmd=set&mgm.vid.cmd=map&mgm.vid.auth=sss&mgm.vid.pattern=ann&mgm.vid.uid=7&mgm.vid.gid=8&mgm.vid.key=<key>",
            "vid set -- map -sss ann vuid:7 vgid:8"
        ),
        (
            "mgm.cmd=vid&mgm.subcmd=set&mgm.vid.cmd=map&mgm.vid.auth=krb5&mgm.vid.pattern=<pwd>&mgm.vid.uid=0&mgm.vid.gid=0&mgm.vid.key=<key>",
            "vid enable -- krb5"
        ),
        ("mgm.cmd=vid&mgm.subcmd=rm&mgm.vid.cmd=unmap&mgm.vid.key=krb5:\"<pwd>\":uid", "vid disable -- krb5"),
        ("mgm.cmd=vid&mgm.subcmd=rm&mgm.vid.key=vid:7:uids", "vid rm -- vid:7:uids"),
        (
            "mgm.cmd=vid&mgm.subcmd=set&mgm.vid.cmd=publicaccesslevel&mgm.vid.key=publicaccesslevel&mgm.vid.level=5",
            "vid publicaccesslevel -- 5"
        ),
        (
            "mgm.cmd=vid&mgm.subcmd=set&mgm.vid.cmd=tokensudo&mgm.vid.key=tokensudo&mgm.vid.tokensudo=never",
            "vid tokensudo -- never"
        ),
        (
            "mgm.cmd=find&mgm.path=/eos/a b&mgm.option=fSM&mgm.find.match=a.*&mgm.find.maxdepth=0&mgm.find.attribute=k=v",
            @"find -f --mtime --size --name=^a\\..*$ --maxdepth=0 -x=k=v -- /eos/a\ b"
        ),
        ("mgm.cmd=quota&mgm.subcmd=lsuser&mgm.quota.space=/eos/a&mgm.quota.format=m", "quota -p=/eos/a -m"),
        (
            "mgm.cmd=quota&mgm.subcmd=set&mgm.quota.uid=ann&mgm.quota.space=/eos/a&mgm.quota.maxbytes=1G",
            "quota set -p=/eos/a -u=ann -v=1G"
        ),
        ("mgm.cmd=archive&mgm.subcmd=list", "archive"),
    ];

    public static readonly (string Query, string Arguments)[] Messages =
    [
        (Query((1, 1), (30, "why"), (2, Write((1, 1), (6, "/eos/a")))), "-j --comment=why acl -l -- /eos/a"),
        (
            Query((2, Write((1, 2), (2, true), (3, true), (5, "u:7=rw x"), (6, "/eos/a b"), (7, 2)))),
            @"acl --sys -R --position=2 -- u:7=rw\ x /eos/a\ b"
        ),
        (Query((3, Write((1, Write((5, true), (2, true)))))), "ns -m"),
        (Query((3, Write((1, Write((1, true), (4, true)))))), "ns stat -a --reset"),
        (Query((3, Write((2, Write((1, true)))))), "ns mutex"),
        (Query((3, Write((3, Write((1, true), (2, 2), (3, 60), (4, 3600)))))), "ns compact -- on 60 3600 all"),
        (Query((3, Write((4, Write((2, "node2")))))), "ns master -- node2"),
        (Query((3, Write((4, Write((1, 2)))))), "ns master --log-clear"),
        (
            Query((3, Write((5, Write((1, 2), (2, Write((1, "/eos/a")))))))),
            "ns recompute_tree_size --depth=2 -- /eos/a"
        ),
        (Query((3, Write((6, Write((1, 1), (2, 500)))))), "ns cache set --directories=500"),
        (Query((3, Write((6, Write((1, 4)))))), "ns cache drop"),
        (Query((3, Write((6, Write((1, 5), (4, 7)))))), "ns cache drop-single-file -- 7"),
        (Query((3, Write((6, Write((1, 6), (4, 7)))))), "ns cache drop-single-container -- 7"),
        (Query((3, Write((7, Write((1, Write((2, "12")))))))), "ns recompute_quotanode -- cid:12"),
        (
            Query((3, Write((7, Write((1, Write((1, "/eos/a"))), (2, "7"), (4, 1), (5, 2), (6, 3)))))),
            "ns update_quotanode -- /eos/a uid:7 bytes:1 physicalbytes:2 inodes:3"
        ),
        (Query((3, Write((9, Write((1, 100), (2, 200)))))), "ns reserve-ids -- 100 200"),
        (Query((3, Write((11, Write((1, 1)))))), "ns tracker"),
        (Query((3, Write((11, Write((1, 2), (2, "drain")))))), "ns tracker clear --name=drain"),
        (Query((3, Write((12, Write((1, 1)))))), "ns behaviour"),
        (
            Query(
                (
                    5,
                    Write(
                        (1, true),
                        (13, true),
                        (25, true),
                        (35, 3),
                        (43, "/eos/a'b"),
                        (44, "x.*y"),
                        (45, "k"),
                        (46, "v w")
                    )
                )
            ),
            @"find -f --size --name=x.*y -uid=0 -x=k=v\ w --maxdepth=3 -- /eos/a\'b"
        ),
        (Query((5, Write((2, true), (53, true), (55, true), (43, "/eos/a")))), "du -h -- /eos/a"),
        (
            Query(
                (
                    6,
                    Write(
                        (
                            1,
                            Write((1, true), (2, 7), (4, "u-1"), (6, "h:8001"), (7, "/disk"), (8, "default"), (9, "rw"))
                        )
                    )
                )
            ),
            "fs add -m=7 -- u-1 h:8001 /disk default rw"
        ),
        (Query((6, Write((2, Write((2, 7), (5, true)))))), "fs boot --syncdisk -- 7"),
        (Query((6, Write((3, Write((1, 1), (2, 2)))))), "fs clone -- 1 2"),
        (Query((6, Write((4, Write((1, 1), (2, 2)))))), "fs compare -- 1 2"),
        (Query((6, Write((5, Write((1, "configstatus"), (2, "rw"), (3, 7)))))), "fs config -- 7 configstatus=rw"),
        (Query((6, Write((6, Write((1, 7)))))), "fs dropdeletion -- 7"),
        (Query((6, Write((7, Write((1, 7), (2, true)))))), "fs dropfiles -f -- 7"),
        (Query((6, Write((8, Write((1, 7), (2, 1), (4, true)))))), "fs dumpmd --path -m -- 7"),
        (Query((6, Write((9, Write((1, "7"), (2, "default.1"), (3, true)))))), "fs mv --force -- 7 default.1"),
        (Query((6, Write((10, Write((1, 4), (3, "host")))))), "fs ls --io -- host"),
        (Query((6, Write((10, Write())))), "fs ls"),
        (Query((6, Write((11, Write((2, "/eos/h:8001/fst/disk")))))), "fs rm -- /eos/h:8001/fst/disk"),
        (Query((6, Write((12, Write((1, 7), (4, true)))))), "fs status -r -- 7"),
        (Query((6, Write((13, Write((1, 7), (2, new[] { 255, 16 })))))), "fs dropghosts --fxid=ff --fxid=10 -- 7"),
        (Query((7, Write((1, true), (4, "/eos/a\nb")))), "rm -r --no-confirmation -- /eos/a\\\nb"),
        (Query((7, Write((2, true), (3, 7), (7, true)))), "rm -F --no-globbing --no-confirmation -- fid:7"),
        (Query((9, Write((1, Write())))), "route ls"),
        (
            Query(
                (
                    9,
                    Write(
                        (2, Write((1, "/eos/far/"), (2, Write((1, "h"), (2, 1094), (3, 8000))), (2, Write((1, "i")))))
                    )
                )
            ),
            "route link -- /eos/far/ h:1094:8000,i"
        ),
        (Query((9, Write((3, Write((1, "/eos/far/")))))), "route unlink -- /eos/far/"),
        (Query((10, Write((1, Write((3, true)))))), "recycle -m"),
        (Query((10, Write((1, Write((1, true), (4, true), (5, "2026/12")))))), "recycle ls --all -- 2026/12"),
        (Query((10, Write((1, Write((1, true), (5, "2026"), (6, 3)))))), "recycle ls -- 2026 3"),
        (Query((10, Write((2, Write((3, "00ff")))))), "recycle purge --key=00ff"),
        (
            Query((10, Write((3, Write((1, true), (3, "00ff"), (4, true)))))),
            "recycle restore --force --parents -- 00ff"
        ),
        (Query((10, Write((4, Write((1, 3), (4, 0.5f)))))), "recycle config --ratio=0.5"),
        (Query((10, Write((4, Write((2, "/eos/a")))))), "recycle config --add-bin=/eos/a"),
        (Query((12, Write((1, Write((1, 2), (3, 3)))))), "group ls --io -g=2"),
        (Query((12, Write((2, Write((1, "default.1")))))), "group rm -- default.1"),
        (Query((12, Write((3, Write((1, "default.1"), (2, "drain")))))), "group set -- default.1 drain"),
        (Query((13, Write((1, Write((1, "*"), (2, "debug"), (3, "Raft")))))), "debug --filter=Raft -- debug *"),
        (Query((13, Write((2, Write((1, true)))))), "debug -- get"),
        (Query((14, Write((1, Write((2, 4)))))), "node ls --sys"),
        (Query((14, Write((2, Write((1, "h:8001")))))), "node rm -- h:8001"),
        (Query((14, Write((3, Write((1, "h:8001")))))), "node status -- h:8001"),
        (Query((14, Write((4, Write((1, "h:8001"), (2, "a"), (3, "b=c")))))), "node config -- h:8001 a=b=c"),
        (Query((14, Write((4, Write((1, "h:8001"), (2, "proxygroup"), (3, "+g")))))), "node proxygroupadd -- g h:8001"),
        (Query((14, Write((6, Write((1, "h:8001"), (2, "off")))))), "node set -- h:8001 off"),
        (Query((14, Write((8, Write((1, "h:8001"), (2, 2), (3, "g")))))), "node proxygrouprm -- g h:8001"),
        (Query((14, Write((8, Write((1, "h:8001"), (2, 3)))))), "node proxygroupclear -- h:8001"),
        (Query((15, Write((1, Write((1, "/eos/a"), (2, true)))))), "quota -m -p=/eos/a"),
        (
            Query((15, Write((2, Write((1, "ann"), (3, "/eos/a"), (5, true), (7, true)))))),
            "quota ls -u=ann -n -q=/eos/a"
        ),
        (
            Query((15, Write((3, Write((2, "zp"), (3, "/eos/a b"), (4, "10G"), (5, "5")))))),
            @"quota set -g=zp -p=/eos/a\ b -v=10G -i=5"
        ),
        (Query((15, Write((4, Write((1, "ann"), (3, "/eos/a"), (4, 1)))))), "quota rm -u=ann -p=/eos/a -v"),
        (Query((15, Write((5, Write((1, "/eos/a")))))), "quota rmnode --really-want -p=/eos/a"),
        (Query((16, Write((1, Write((2, 1)))))), "space ls -m"),
        (Query((16, Write((2, Write((1, "default")))))), "space status -- default"),
        (Query((16, Write((3, Write((1, "default"), (2, true)))))), "space set -- default on"),
        (Query((16, Write((4, Write((1, "default"), (2, 2)))))), "space reset --mapping -- default"),
        (Query((16, Write((5, Write((1, "new"), (3, 24)))))), "space define -- new 0 24"),
        (Query((16, Write((6, Write((1, "default"), (2, "space.x"), (3, "y")))))), "space config -- default space.x=y"),
        (Query((16, Write((6, Write((1, "default"), (2, "x"), (4, true)))))), "space config -- rm default x"),
        (Query((16, Write((7, Write((1, "default")))))), "space quota -- default off"),
        (Query((16, Write((8, Write((1, "old")))))), "space rm -- old"),
        (
            Query((16, Write((9, Write((1, "default"), (2, "k"), (3, "base64:YSBi")))))),
            @"space node-set -- default k a\ b"
        ),
        (Query((16, Write((10, Write((1, "default"), (2, "k")))))), "space node-get -- default k"),
        (Query((16, Write((11, Write((1, "default")))))), "space tracker"),
        (Query((16, Write((12, Write((1, "default")))))), "space inspector"),
        (Query((17, Write((1, Write((1, true)))))), "config ls -b"),
        (Query((17, Write((2, Write())))), "config dump"),
        (Query((17, Write((3, true)))), "config reset"),
        (
            Query((30, "as it was"), (17, Write((5, Write((1, "a"), (2, true)))))),
            @"--comment=as\ it\ was config save -f --comment=as\ it\ was -- a"
        ),
        (Query((17, Write((6, Write((1, "a")))))), "config load -- a"),
        (Query((17, Write((7, Write((1, 5)))))), "config changelog -- 5"),
        (Query((18, Write((1, Write((1, true), (2, true)))))), "access ls -m"),
        (Query((18, Write((2, Write((1, 3), (2, "rate:user:*:Open")))))), "access rm -- limit rate:user:*:Open"),
        (Query((18, Write((3, Write((1, 2), (2, "30"), (3, "w")))))), "access set -- stall 30 w"),
        (Query((18, Write((4, Write((1, 1), (2, "ann")))))), "access ban -- user ann"),
        (Query((18, Write((5, Write((1, 2), (2, "zp")))))), "access unban -- group zp"),
        (Query((18, Write((6, Write((1, 3), (2, "h")))))), "access allow -- host h"),
        (Query((18, Write((7, Write((1, 5), (2, "t")))))), "access unallow -- token t"),
        (Query((18, Write((8, Write((2, 1), (3, "*.org")))))), "access stallhosts -- add nostall *.org"),
        (
            Query(
                (
                    20,
                    Write(
                        (1, "rx"),
                        (2, 1700000000),
                        (6, "/eos/a/"),
                        (7, true),
                        (11, Write((1, "sss"), (2, "ann"), (3, "h")))
                    )
                )
            ),
            "token --permission=rx --path=/eos/a/ --expires=1700000000 --tree --origin=h#ann#sss"
        ),
        (Query((20, Write((8, "zteos64:x=")))), "token --token=zteos64:x="),
        (Query((51, Write((2, true), (3, true)))), "df"),
        (Query((51, Write((4, "/eos/a")))), "df -b -- /eos/a"),
        (Query((11, Write((1, Write((1, true), (2, true), (9, 60)))))), "io stat -a -m --sa=60"),
        (Query((11, Write((2, Write((1, true), (2, true)))))), "io enable -r"),
        (Query((11, Write((2, Write((5, "192.0.2.1:9")))))), "io disable --udp=192.0.2.1:9"),
        (Query((53, Write((1, Write((1, "/eos/a"))), (3, true)))), "evict --ignore-evict-counter -- /eos/a"),
        (File((18, Write((1, "default"), (2, "closew")))), "file workflow -- /eos/a default closew"),
        (Query((11, Write((3, Write((1, "/eos/a")))))), "io report -- /eos/a"),
        (Query((11, Write((4, Write((2, true), (6, 1)))))), "io ns -b -100"),
        (File((2, Write((1, true), (4, "3")))), "file adjustreplica --nodrop --exclude-fs=3 -- /eos/a"),
        (File((3, Write((1, "%size")))), "file check -- /eos/a %size"),
        (File((5, Write((1, "/eos/b"), (2, true)))), "file copy -f -- /eos/a /eos/b"),
        (File((6, Write((1, 3)))), "file drop -- /eos/a 3"),
        (File((7, Write((1, 2)))), "file layout -stripes=2 -- /eos/a"),
        (File((8, Write((1, 3), (2, 4)))), "file move -- /eos/a 3 4"),
        (File((9, Write((1, -1)))), "file purge -- /eos/a"),
        (File((10, Write((1, 3), (2, 4)))), "file replicate -- /eos/a 3 4"),
        (File((11, Write((1, 3)))), "file verify -resync -- /eos/a 3"),
        (File((12, Write((1, "/eos/b")))), "file symlink -- /eos/a /eos/b"),
        (File((13, Write((3, true), (4, 3)))), "file tag -- /eos/a ~3"),
        (File((14, Write((1, 3), (6, 10)))), "file verify -rate=10 -- /eos/a 3"),
        (File((15, Write((1, 5)))), "file version -- /eos/a 5"),
        (File((16, Write((1, "-1")))), "file versions -- /eos/a"),
        (File((17, Write())), "file share -- /eos/a"),
        (File((20, Write((1, "/eos/b")))), "file rename -- /eos/a /eos/b"),
        (File((21, Write((1, "/eos/b")))), "file rename_with_symlink -- /eos/a /eos/b"),
        (Query((29, Write((22, Write((1, Write((2, 7L), (4, 1))), (9, true)))))), "file info -m -- cid:7"),
        (Query((29, Write((1, Write((2, 7L))), (23, Write((2, true), (6, "unlock")))))), "file touch -n -u -- fid:7"),
    ];

    private static string File((int, object) command) => Query((29, Write((1, Write((1, "/eos/a"))), command)));
}
