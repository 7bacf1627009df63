using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class ProgramFactAttribute : FactAttribute
{
    public ProgramFactAttribute() =>
        Skip = Child.Missing(
            "needs the clients that .ci/s3-clients installs",
            "aws",
            "boto3-python",
            "mc",
            "jq",
            "openssl"
        )
            ?? new ChromiumFactAttribute().Skip
            ?? (File.Exists($"{Kubernetes}/kube-apiserver") ? null : "needs what .ci/package-tools installs");

    internal static string Kubernetes => Path.Combine(AnalysisFactAttribute.Cache, "eos/package-tools/conda/bin");
}

/// <summary>Follows the guide "Give a program access" with real clients, a real Kubernetes API and Chromium.</summary>
public sealed class GuideProgramTests(GuideNode node) : IClassFixture<GuideNode>
{
    /// <summary>Credentials of the shortest lifetime are due for renewal at once.</summary>
    private const string Renewal = """
        aws configure set --profile job duration_seconds 900
        boto3-python - <<'END'
        import boto3, subprocess
        session = boto3.Session(profile_name='job')
        s3, keys = session.client('s3'), set()
        for _ in range(3):
            assert s3.get_object(Bucket='detector', Key='raw/notes.txt')['Body'].read() == b'my notes\n'
            keys.add(session.get_credentials().access_key)
        assert len(keys) == 3, keys
        curl = ['curl', '-fsS', '--cacert', '.config/eos/ca.pem']
        url = s3.generate_presigned_url('get_object', {'Bucket': 'detector', 'Key': 'raw/notes.txt'})
        assert subprocess.check_output([*curl, url]) == b'my notes\n'
        for key, code in ('results/form', 0), ('raw/form', 22):
            post = s3.generate_presigned_post('detector', key)
            fields = [f'-F{name}={value}' for name, value in post['fields'].items()]
            assert subprocess.call([*curl, *fields, '-Ffile=@notes.txt', post['url']]) == code
        END
        """;

    private const string MinioClient = """
        (
          SSL_CERT_FILE=~/.config/eos/ca.pem
          session=$(jq -r '.Credentials | "\(.AccessKeyId):\(.SecretAccessKey):\(.SessionToken)"' session.json)
          MC_HOST_e=https://$session@host1:8445
          mc cp -q notes.txt e/detector/results/mc; mc cat e/detector/results/mc | cmp - notes.txt
          if mc rm e/detector/results/mc; then false; fi
          mc ls e
        )
        """;

    /// <summary>Starts only etcd and an API server, on three ports of loopback.</summary>
    private const string ControlPlane = """
        cd "$HOME"
        openssl genrsa -out accounts.key 2048
        echo example-only,admin,admin,system:masters > tokens.csv
        etcd --data-dir=etcd --listen-client-urls=http://127.0.0.1:$1 --advertise-client-urls=http://127.0.0.1:$1 \
          --{listen,initial-advertise}-peer-urls=http://127.0.0.1:$2 --initial-cluster=default=http://127.0.0.1:$2 \
          > etcd.log 2>&1 &
        kube-apiserver --etcd-servers=http://127.0.0.1:$1 --bind-address=127.0.0.1 --advertise-address=127.0.0.1 \
          --secure-port=$3 --endpoint-reconciler-type=none --cert-dir=. --token-auth-file=tokens.csv \
          --authorization-mode=RBAC --service-cluster-ip-range=10.96.0.0/16 \
          --service-account-issuer=https://kubernetes.default.svc.cluster.local \
          --service-account-{key,signing-key}-file=accounts.key > api.log 2>&1 &
        wait
        """;

    /// <summary>Runs a command with the pod's variables, and a token for the audience of its volume.</summary>
    private const string InPod = """
        in_pod() (
          unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
          kubectl get pod reco -o json > pod.json
          export $(jq -r '.spec.containers[0].env[] | "\(.name)=\(.value)"' pod.json)
          audience=$(jq -r '.spec.volumes[0].projected.sources[0].serviceAccountToken.audience' pod.json)
          kubectl create token "${account:-reco}" --audience "${audience_instead:-$audience}" > token
          AWS_WEB_IDENTITY_TOKEN_FILE=~/token; rm -rf .aws/cli/cache
          "$@"
        )
        """;

    [ProgramFact]
    public async Task An_instrument_a_job_and_a_pod_get_only_what_they_need()
    {
        await node.FollowAsync(Guide.Programs, "Give an instrument a key of the team");
        await node.RunAsync("cp camera.env old.env");
        Assert.Contains("physics(team)", await node.FollowAsync(Guide.Programs, "Replace a secret"));
        await new Listings(node, "cat > analysis.json").FollowAsync(Guide.Programs, "Write a policy");
        await node.FollowAsync(Guide.Programs, "Use the policy");
        await node.RunAsync("env $(cat camera.env) aws s3 cp notes.txt s3://detector/raw/");
        await FailsAsync("env $(cat old.env) aws s3 cp notes.txt s3://detector/raw/", "SignatureDoesNotMatch");
        await FailsAsync(
            "aws s3 rm s3://detector/raw/notes.txt",
            "the policy of the access key does not allow s3:Delete"
        );

        Assert.Contains("notes.txt", await node.FollowAsync(Guide.Programs, "Hand out temporary credentials"));
        await node.RunAsync(Renewal);
        Assert.Contains("detector/", await node.RunAsync(MinioClient));

        await UseKubernetesAsync();
        await UseConsoleAsync();
    }

    private async Task FailsAsync(string script, string message)
    {
        var outcome = await node.TryAsync(script);
        Assert.True(outcome.Code != 0 && outcome.Error.Contains(message), $"{script}\n{outcome}");
    }

    private async Task UseKubernetesAsync()
    {
        using var folder = new TemporaryFolder();
        var ports = FreePort.Take(3).Select(port => $"{port}").ToList();
        var path = $"{ProgramFactAttribute.Kubernetes}:{Environment.GetEnvironmentVariable("PATH")}";
        using var plane = Child.Start(
            "/bin/bash",
            ["-c", ControlPlane, "plane", .. ports],
            [("HOME", folder.Path), ("PATH", path), ("no_proxy", "*")]
        );
        try
        {
            await node.RunAsync(
                $"""
                PATH={ProgramFactAttribute.Kubernetes}:$PATH KUBECONFIG=~/kubeconfig
                kubectl config set-cluster site --server=https://127.0.0.1:{ports[2]}
                kubectl config set clusters.site.certificate-authority {folder.Of("apiserver.crt")}
                kubectl config set-credentials admin --token=example-only
                kubectl config set-context site --cluster=site --user=admin
                kubectl config use-context site
                """
            );
            await Eventually.Is(
                () => node.RunAsync("kubectl create serviceaccount other"),
                _ => true,
                "the API responds"
            );
            await LetPodInAsync();
        }
        finally
        {
            plane.Kill(entireProcessTree: true);
            await plane.WaitForExitAsync();
        }
    }

    private async Task LetPodInAsync()
    {
        const string upload = "aws s3 cp notes.txt s3://detector/pod";
        await node.FollowAsync(Guide.Programs, "Let pods in without a secret");
        await new Listings(node, "kubectl apply -f -").FollowAsync(Guide.Programs, "The pod");

        var identity = await node.RunAsync($"{InPod}\nin_pod {upload}; in_pod aws sts get-caller-identity");

        Assert.Contains("assumed-role/physics/", identity);
        Assert.Equal(GuideNode.Notes, await node.RunAsync("eos cat /eos/dev/teams/physics/detector/pod"));
        await FailsAsync($"{InPod}\naccount=other in_pod {upload}", "InvalidIdentityToken");
        await FailsAsync($"{InPod}\naudience_instead=other in_pod {upload}", "InvalidIdentityToken");
        await node.FollowAsync(Guide.Programs, "End the access");
        await FailsAsync($"{InPod}\nin_pod {upload}", "InvalidIdentityToken");
    }

    /// <summary>Ann creates a key of her team. An administrator adds a rule, and takes her out of the team.</summary>
    private async Task UseConsoleAsync()
    {
        await using var ann = await node.OpenConsoleAsync();
        await ann.GoAsync("account");
        await ann.ClickAsync("Key with a policy");
        await ann.Page.SelectAsync("dialog [name=team]", "physics");
        await ann.SubmitAsync(("policy", await node.RunAsync("jq -cj . analysis.json")));
        await ann.SeesAsync("AWS_SECRET_ACCESS_KEY", "dialog pre");
        await ann.ClickAsync("Close");
        await ann.ClickAsync("New secret", "camera");
        await ann.SubmitAsync();
        await ann.ClickAsync("Close");
        Assert.Contains("detector/raw/, write-only", await ann.SeesAsync("physics(team)", "[data-route=s3]"));
        await ann.CaptureAsync("keys");
        Assert.Empty(ann.Faults);

        await using var bob = await node.AcceptInvitationAsync("bob", "the password of Bob");
        await node.RunAsync("sudo eos vid set membership bob +sudo");
        await bob.Page.ReloadAsync();
        await bob.SeesAsync("People");
        await bob.GoAsync("people");
        await bob.ClickAsync("Add a trust rule");
        await bob.SubmitAsync(
            ("name", "jobs"),
            ("issuer", "https://127.0.0.1:1"),
            ("audience", "eos"),
            ("subject", "job-*"),
            ("team", "physics")
        );
        await bob.SeesAsync("job-*", "[data-route='s3/trust']");
        await bob.ClickAsync("Remove members", "physics");
        await bob.SubmitAsync(("members", "ann"));
        Assert.Contains("camera", await bob.SeesAsync("ann has seen these keys", "#notices"));
        await bob.SeesAsync("seen by former members: ann", "[data-route=s3]");
        await bob.CaptureAsync("keys-and-rules");
        Assert.Empty(bob.Faults);
    }

    /// <param name="command">The command that reads a listing from its input.</param>
    private sealed class Listings(GuideNode node, string command)
    {
        /// <summary>Passes the fenced block under a heading to the command, with its indentation.</summary>
        public Task<string> FollowAsync(string page, string heading)
        {
            var block = File.ReadAllText(RepositoryFile.Path(page)).Split($"# {heading}\n")[1].Split("```")[1];
            return node.RunAsync($"{command} <<'END'{block[block.IndexOf('\n')..]}END");
        }
    }
}
