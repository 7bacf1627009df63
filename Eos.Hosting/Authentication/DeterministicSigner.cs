using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Crypto.Digests;
using Org.BouncyCastle.Crypto.Signers;
using Org.BouncyCastle.Security;

namespace Eos.Host.Authentication;

/// <summary>Signs certificates with ECDSA and SHA-256 so that equal input gives equal bytes (RFC 6979).</summary>
internal sealed class DeterministicSigner(ECDsa key) : X509SignatureGenerator
{
    private readonly X509SignatureGenerator _standard = CreateForECDsa(key);

    public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) =>
        _standard.GetSignatureAlgorithmIdentifier(HashAlgorithmName.SHA256);

    public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm)
    {
        var signer = new DsaDigestSigner(
            new ECDsaSigner(new HMacDsaKCalculator(new Sha256Digest())),
            new Sha256Digest()
        );
        signer.Init(forSigning: true, PrivateKeyFactory.CreateKey(key.ExportPkcs8PrivateKey()));
        signer.BlockUpdate(data, 0, data.Length);
        return signer.GenerateSignature();
    }

    protected override PublicKey BuildPublicKey() => _standard.PublicKey;
}
