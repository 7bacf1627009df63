using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Benchmarks;

/// <summary>Local MinIO nodes that accept the access key of <see cref="S3Client"/>.</summary>
/// <param name="Port">The port of the first node.</param>
internal sealed record MinioNodes(int Port, ServerProcess[] Processes) : IAsyncDisposable
{
    /// <summary>In a container, MinIO nodes reject each other's loopback addresses and need another one.</summary>
    private static string? PeerAddress => Environment.GetEnvironmentVariable("EOS_BENCH_ADDRESS");

    public static string DriveOf(string folder, int drive) => Path.Combine(folder, $"drive{drive}");

    /// <summary>Writes the self-signed certificate that nodes need for https, and returns its path.</summary>
    public static string CreateCertificate(string folder)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        if (PeerAddress is { } address)
            names.AddIpAddress(IPAddress.Parse(address));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=minio", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));

        var certificates = Directory.CreateDirectory(Path.Combine(folder, ".minio", "certs")).FullName;
        var path = Path.Combine(certificates, "public.crt");
        File.WriteAllText(path, certificate.ExportCertificatePem());
        File.WriteAllText(Path.Combine(certificates, "private.key"), key.ExportPkcs8PrivateKeyPem());
        return path;
    }

    /// <summary>Starts nodes with one third parity. Prints a notice and returns null if MinIO is missing.</summary>
    public static MinioNodes? Start(string folder, int nodes, int drives, string scheme = "http")
    {
        if (!ServerProcess.Exists("minio"))
        {
            Console.Error.WriteLine("skipping MinIO: minio is not installed (conda-forge package minio-server)");
            return null;
        }

        if (nodes > 1 && PeerAddress is null && File.Exists("/.dockerenv"))
            Console.Error.WriteLine("MinIO rejects loopback in a container; set EOS_BENCH_ADDRESS to a local address");
        var address = nodes > 1 ? PeerAddress : null;
        var (host, bind) = address is null ? ("127.0.0.1", "127.0.0.1") : (address, "");
        var ports = ServerProcess.FreePorts(nodes);
        string[] command =
        [
            "MINIO_UPDATE=off",
            "MINIO_CALLHOME_ENABLE=off",
            "MINIO_BROWSER=off",
            $"MINIO_CI_CD={(nodes > 1 ? "on" : "")}", // Allows drives on the root disk.
            $"MINIO_STORAGE_CLASS_STANDARD=EC:{drives / 3}",
            $"MINIO_ROOT_USER={S3Client.KeyId}",
            $"MINIO_ROOT_PASSWORD={S3Client.Secret}",
            $"HOME={folder}",
            "minio",
            "server",
        ];
        var paths = Enumerable
            .Range(0, drives)
            .Select(i => (nodes > 1 ? $"{scheme}://{host}:{ports[i % nodes]}" : "") + DriveOf(folder, i));
        return new(
            ports[0],
            Array.ConvertAll(ports, port =>
                ServerProcess.Start("env", folder, $"{port}.log", [.. command, "--address", $"{bind}:{port}", .. paths])
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in Processes)
            await process.DisposeAsync();
    }
}
